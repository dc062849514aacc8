"""TLS contexts follow their files."""

import pytest
from cryptography.hazmat.primitives import serialization

from scheduler.client.tls import ClientTls
from tests.fakes.network import CA, client_certificate


@pytest.fixture
def tls(tmp_path):
    CA.cert_pem.write_to_path(tmp_path / "ca")
    for name, text in zip(("crt", "key"), client_certificate("old"), strict=True):
        (tmp_path / name).write_text(text)
    return ClientTls(str(tmp_path / "ca"), (str(tmp_path / "crt"), str(tmp_path / "key")))


def test_unchanged_contents_are_no_rotation(tls, tmp_path):
    (tmp_path / "ca").touch()
    tls.refresh()
    assert tls.generation == 0


def test_a_half_finished_rotation_keeps_the_old_contexts_and_warns_once(tls, tmp_path, caplog):
    old = tls.http1
    certificate, key = client_certificate("new")
    (tmp_path / "crt").write_text(certificate)
    tls.refresh()
    tls.refresh()
    assert (tls.http1, tls.generation) == (old, 0)
    assert caplog.text.count("the previous ones stay in use") == 1
    (tmp_path / "key").write_text(key)
    tls.refresh()
    assert tls.generation == 1
    assert tls.http1 is not old


def test_an_emptied_ca_file_does_not_fall_back_to_the_system_cas(tls, tmp_path):
    (tmp_path / "ca").write_text("")
    tls.refresh()
    assert len(tls.http1.get_ca_certs()) == 1


def test_an_encrypted_key_is_rejected_without_a_prompt(tls, tmp_path):
    key = serialization.load_pem_private_key((tmp_path / "key").read_bytes(), None)
    form = (serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.BestAvailableEncryption(b"x"))
    (tmp_path / "key").write_bytes(key.private_bytes(*form))
    with pytest.raises(OSError, match="the client key is encrypted"):
        ClientTls(None, tls.certificate)
