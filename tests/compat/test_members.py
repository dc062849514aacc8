"""A plugin's override of a renamed method is still honoured."""

import pytest

from scheduler.compat.members import alias_member
from scheduler.plugins.node_ports import NodePorts
from scheduler.plugins.taint_toleration import TaintToleration


class OldMixin:
    def pre_filter_settled(self, cycle):
        return "mixin"


def test_an_override_under_the_old_name_is_called_and_reaches_its_parent():
    class Parent(NodePorts):
        def pre_filter_is_constant(self, cycle):
            return "parent"

    with pytest.warns(DeprecationWarning, match="Old.pre_filter_settled is deprecated; use pre_filter_is_constant"):

        class Old(Parent):
            def pre_filter_settled(self, cycle):
                return f"old, {super().pre_filter_settled(cycle)}"

    with pytest.warns(DeprecationWarning, match="pre_filter_settled"):
        assert object.__new__(Old).pre_filter_is_constant(None) == "old, parent"


def test_an_override_in_a_plain_mixin_is_called():
    with pytest.warns(DeprecationWarning, match="pre_filter_settled"):

        class Mixed(OldMixin, TaintToleration):
            pass

    assert object.__new__(Mixed).pre_filter_is_constant(None) == "mixin"


def test_a_renamed_member_may_be_inherited():
    class Parent:
        def new(self):
            return "parent"

    class Base(Parent):
        pass

    alias_member(Base, "old", "new")

    class Child(Base):
        pass

    assert Child().new() == "parent"
    with pytest.warns(DeprecationWarning, match="Child.old is deprecated"):
        assert Child().old() == "parent"
