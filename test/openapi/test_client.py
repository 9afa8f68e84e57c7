"""Uses the client that openapi-python-client has generated, on the demo house. See python-client.test.ts."""

import os

import pytest
from mesh_api import AuthenticatedClient, models
from mesh_api.api.devices import devices_get, devices_list, devices_save
from mesh_api.api.jobs import jobs_list
from mesh_api.api.nodes import nodes_list
from mesh_api.api.pins import pins_release, pins_reserve, pins_write
from mesh_api.api.rules import rules_get, rules_list, rules_save
from mesh_api.api.views import views_get


@pytest.fixture
def client():
    return AuthenticatedClient(os.environ["PEER_URL"], os.environ["PEER_TOKEN"])


def test_reads_the_house(client):
    devices = {device.name: device for device in devices_list.sync(client=client).items}
    assert len(devices) == int(os.environ["DEVICE_COUNT"])
    assert isinstance(devices["room-heating"], models.Device)
    assert devices["room-heating"].kind == "thermostat"
    assert devices["floor-lamp"].state.values["level"] == 60
    assert len(rules_list.sync(client=client).items) == 3
    assert sorted(node.name for node in nodes_list.sync(client=client).items) == ["pi-a", "pi-b"]
    assert "disk-report" in [job.name for job in jobs_list.sync(client=client).items]
    assert views_get.sync("everyday", client=client).display_name == "Everyday"


def test_filters_by_the_name_of_a_node(client):
    assert {device.room for device in devices_list.sync(client=client, node="pi-b").items} == {"Greenhouse"}


def test_edits_a_rule_and_is_refused_a_stale_save(client):
    read = rules_get.sync_detailed("welcome-home", client=client)
    read.parsed.actions[0].for_seconds = 90
    body = models.RulesSaveRequest.from_dict(read.parsed.to_dict())

    def save():
        return rules_save.sync("welcome-home", client=client, body=body, if_match=read.headers["ETag"])

    assert save().actions[0].for_seconds == 90
    assert save().reason == "STALE_REVISION"


def test_saves_every_device_as_it_was_read(client):
    for device in devices_list.sync(client=client).items:
        body = models.DevicesSaveRequest.from_dict(device.to_dict())
        assert devices_save.sync(device.name, client=client, body=body).settings == device.settings


def test_drives_a_pin_of_another_node(client):
    mode = models.OutputModeInput(kind="output")
    request = models.ReservationRequest(node="pi-b", resource="GPIO22", name="buzzer", mode=mode)
    pin = pins_reserve.sync(client=client, body=request)
    high = models.GpioWriteInput.from_dict({"token": pin.token, "value": {"level": "high"}})
    assert pins_write.sync(pin.id, client=client, body=high).observed.value.level == "high"
    assert pins_release.sync_detailed(pin.id, client=client, token=pin.token).status_code == 204


def test_reads_the_kinds_of_a_later_release(client):
    device = devices_get.sync("hall-light", client=client).to_dict()
    device["kind"] = device["settings"]["kind"] = device["state"]["status"] = "new"
    assert models.Device.from_dict(device).kind == "new"
    rule = rules_get.sync("welcome-home", client=client).to_dict()
    rule["when"] = rule["actions"][0] = {"type": "earthquake", "magnitude": 5}
    assert models.Rule.from_dict(rule).when["magnitude"] == 5
