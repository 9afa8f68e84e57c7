"""The fixture that gpiozero's test_real_pins.py needs and its source package leaves out."""

import pytest
from gpiozero import Device


@pytest.fixture
def no_default_factory(monkeypatch):
    monkeypatch.setattr(Device, "pin_factory", None)
