"""The choice on all nodes at once equals Volcano's loop over one node's cards."""

import numpy as np
from hypothesis import given
from hypothesis import strategies as st

from scheduler.volcano.vgpu.choice import Offer, choose
from scheduler.volcano.vgpu.request import Ask

CORES = st.sampled_from([0, 0, 30, 50, 100])
CARD = st.fixed_dictionaries(
    {
        "slots": st.integers(1, 3),
        "size": st.sampled_from([70, 100]),
        "shares": st.integers(0, 2),
        "memory": st.sampled_from([0, 20, 50]),
        "cores": CORES,
        "allowed": st.sampled_from([True, True, True, False]),
    }
)
ASK = st.builds(
    Ask,
    st.sampled_from([1, 1, 2, 5]),
    st.sampled_from([10, 50]),
    st.sampled_from([None, 33, 100]),
    CORES,
    st.just(True),
)
ORDERS = {
    "binpack": lambda index, card: (-card["memory"], index),
    "spread": lambda index, card: (card["shares"], index),
    "": lambda index, _: -index,
}


def one_node(cards, asks, policy):
    """Return each container's card indexes and the score, or None if the pod does not fit."""
    cards, picks, score = [dict(card) for card in cards], [], 0.0
    for ask in asks:
        picks.append([])
        for index, card in sorted(enumerate(cards), key=lambda item: ORDERS[policy](*item)):
            memory = ask.memory if ask.percentage is None else int(card["size"] * ask.percentage / 100)
            full = card["shares"] >= card["slots"] or card["size"] - card["memory"] < memory
            busy = card["cores"] + ask.cores > 100 or card["cores"] == 100 or (ask.cores == 100 and card["shares"])
            if card["allowed"] and not full and not busy and len(picks[-1]) < ask.cards:
                card.update(shares=card["shares"] + 1, memory=card["memory"] + memory, cores=card["cores"] + ask.cores)
                picks[-1].append(index)
                score += 100 * (card["memory"] / card["size"]) if policy == "binpack" else 0
        if len(picks[-1]) < ask.cards:
            return None
    return picks, score


@given(
    st.lists(st.lists(CARD, max_size=4), min_size=1, max_size=4),
    st.lists(ASK, min_size=1, max_size=3),
    st.sampled_from(list(ORDERS)),
)
def test_cards_scores_and_reasons(nodes, asks, policy):
    cards, used = np.zeros((2, 4, len(nodes), 4), np.int64)
    allowed = np.zeros((len(nodes), 4), np.bool_)
    for row, node in enumerate(nodes):
        for index, card in enumerate(node):
            cards[:3, row, index] = card["slots"], card["size"], 1
            used[:3, row, index] = card["shares"], card["memory"], card["cores"]
            allowed[row, index] = card["allowed"]
    before = used.copy()
    choice = choose(Offer(cards, used, [(allowed, "allowed")]), asks, policy, explain=True)
    for row, node in enumerate(nodes):
        found = ([picks[row].tolist() for picks in choice.picks], choice.scores[row]) if choice.fits[row] else None
        assert found == one_node(node, asks, policy)
        assert sum(mask[row] for mask, _ in choice.lacks) == (found is None)
    assert (used == before).all()
