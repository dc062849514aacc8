from scheduler.config.secret import Secret


def test_only_reveal_gives_the_text():
    secret = Secret("hunter2")
    assert (f"{secret} {secret!r}", secret.reveal()) == ("(redacted) (redacted)", "hunter2")
    assert str(Secret("me:hunter2@host", "host")) == "host"


def test_secrets_compare_by_their_text():
    assert len({Secret("a"), Secret("a"), Secret("b")}) == 2
    assert Secret("a") != "a"
