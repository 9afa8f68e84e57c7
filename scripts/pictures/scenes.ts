// How to get to each picture of the manual.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Locator } from "playwright-core";
import { onPhone, openAddDevice } from "../../test/support/browser.ts";
import { PATIENCE_MS } from "../../test/support/wait.ts";
import { randomPassword } from "../mesh-setup.ts";
import type { Camera } from "./camera.ts";
import type { Demo } from "./demo.ts";

/** @returns a PNG */
type Scene = (camera: Camera, demo: Demo) => Promise<Buffer>;

/** Values by the label of their field. A select takes the value or the text of an option. */
type Fields = Readonly<Record<string, string>>;

async function fillIn(form: Locator, fields: Fields): Promise<void> {
  for (const [label, value] of Object.entries(fields)) {
    const field = form.getByLabel(label, { exact: true }).last();
    const isSelect = (await field.evaluate((element: { tagName: string }) => element.tagName)) === "SELECT";
    await (isSelect ? field.selectOption(value) : field.fill(value));
  }
}

function panel(parent: Locator, name: string): Locator {
  return parent.getByRole("region", { name, exact: true });
}

function form(path: string, button: string, fields: Fields): Scene {
  return async (camera) => {
    const dialog = await camera.dialog(path, button);
    await fillIn(dialog, fields);
    return camera.take(dialog);
  };
}

async function deviceForm(camera: Camera, preset: string, fields: Fields): Promise<Locator> {
  await camera.visit("devices");
  const dialog = await openAddDevice(camera.page, preset);
  await fillIn(dialog, fields);
  return dialog;
}

/** The drawing in the Add device dialog, for pi-c, which has no devices. */
function wiring(preset: string, fields: Fields): Scene {
  return async (camera) => {
    const dialog = await deviceForm(camera, preset, { Node: "pi-c", ...fields });
    return camera.take(dialog.locator("figure.wiring svg"));
  };
}

/** The overview in a window that is wide enough for the menu. @param last the panel below which the picture ends */
function overview(prepare: (main: Locator, demo: Demo) => Promise<void>, last = "Pins"): Scene {
  return async (camera, demo) => {
    const wide = await camera.as(demo.access, { width: 1_280, height: 1_000 });
    try {
      const main = wide.page.getByRole("main");
      await main.getByText(/^\d+ held$/).waitFor();
      await prepare(main, demo);
      return await wide.take(wide.page.locator("body"), panel(main, last));
    } finally {
      await wide.page.close();
    }
  };
}

/** By file name, in the order in which they are taken. Those that change the demo come last. */
export const scenes: Readonly<Record<string, Scene>> = {
  async "add-device"(camera) {
    const fields = { "Display name": "Fan", "Room (optional)": "Office", Node: "pi-b", Pin: "22" };
    return camera.take(await deviceForm(camera, "Fan", fields));
  },
  "wiring-relay": wiring("Relay", { Pin: "17" }),
  "wiring-contact": wiring("Door contact", { Pin: "27" }),
  "wiring-ds18b20": wiring("DS18B20", { Pin: "4" }),
  "wiring-bme280": wiring("BME280", {}),
  "wiring-dht22": wiring("DHT22 (AM2302)", { Pin: "17" }),
  "add-node": form("nodes", "Add node", {}),
  "alert-channel": form("alerts", "Add channel", {
    Name: "phone",
    "Topic URL": "https://ntfy.sh/YOUR-TOPIC",
  }),
  "rule-editor": form("rules", "Add rule", {
    Name: "hall-light",
    "Device to watch": "front-door",
    Change: "off",
    "Device to set": "hall-light",
  }),
  "time-rule": form("rules", "Add rule", {
    Name: "lamp-on",
    Trigger: "time",
    Time: "18:30",
    "Device to set": "floor-lamp",
  }),

  async "family-member"(camera) {
    const panel = (await camera.visit("family")).getByRole("region", { name: "Invite somebody" });
    await fillIn(panel, { Name: "Jürgen" });
    return camera.take(panel);
  },

  async nodes(camera) {
    const main = await camera.visit("nodes");
    await main.getByRole("row", { name: /^pi-c .*°C/ }).waitFor();
    return camera.take(main, main.getByRole("table"));
  },

  async pins(camera) {
    const main = await camera.visit("pins");
    await main.getByRole("button", { name: /^GPIO17\b/ }).click();
    await main.getByRole("button", { name: "Reserve GPIO17" }).waitFor();
    return camera.take(main, main.getByRole("button", { name: /^GPIO21\b/ }));
  },

  async "device-chart"(camera) {
    const history = panel(await camera.visit("devices/room-climate"), "History");
    return camera.take(history, history.locator(".charts > *").first());
  },

  async backups(camera, demo) {
    const { password } = demo.access;
    const kitKey = await demo.api("POST", "backup-kit", { password });
    await demo.api("POST", "backup-kit/confirm", { kitKey, password });
    await demo.api("POST", "backups", {});
    const main = await camera.visit("backups");
    await main.getByText("The last successful trial").waitFor({ timeout: PATIENCE_MS });
    return camera.take(main, panel(main, "Backups"));
  },

  async home(camera) {
    const [, main] = await Promise.all([
      camera.page.waitForResponse(/\/api\/v2\/problems/),
      camera.visit("home"),
    ]);
    await main.getByText("Sprinkler").waitFor();
    return camera.take(camera.page.locator("body"), main.locator("section").last());
  },

  async phone(camera, demo) {
    const { password } = demo.access;
    const names = ["hall-light", "front-door", "floor-lamp", "room-heating", "room-shutter"];
    const rules = [
      { verbs: ["get", "list", "watch"], resources: ["devices"], names },
      { verbs: ["update"], resources: ["device-controls"], names },
    ];
    const access = { userName: "ann", password: randomPassword() };
    await demo.api("PUT", "roles/family", { rules, password });
    await demo.api("POST", "users", {
      name: "ann",
      roles: ["family"],
      newPassword: access.password,
      password,
    });
    const phone = await camera.as(access, onPhone);
    await phone.page.getByText("Floor lamp").waitFor();
    const last = phone.page.getByRole("main").locator("section").last();
    try {
      return await phone.take(phone.page.locator("body"), last);
    } finally {
      await phone.page.close();
    }
  },

  async thermostat(camera, demo) {
    const { node } = await demo.api<{ node: string }>("GET", "session");
    await demo.api("POST", "devices", {
      name: "heater",
      displayName: "Heater",
      room: "Living room",
      node,
      kind: "switch",
      gpio: 23,
    });
    const fields = {
      "Display name": "Keep warm",
      Sensor: "room-climate",
      Heater: "heater",
      "Target (°C)": "20",
    };
    return camera.take(await deviceForm(camera, "Thermostat", fields));
  },

  async "job-runs"(camera, demo) {
    const { id } = await demo.api<{ id: string }>("POST", "jobs", {
      name: "nightly-report",
      script: 'echo "Report from $PI_CONTROLLER_NODE_NAME"\ndf -h /\n',
      schedule: { cron: "30 2 * * *" },
    });
    const main = await camera.visit(`jobs/${id}`);
    await main.getByRole("button", { name: "Run now" }).click();
    await panel(main, "Runs").getByText("succeeded").waitFor();
    await main.getByText("Report from pi-").waitFor();
    return camera.take(main, panel(main, "Runs"));
  },

  async cluster(camera) {
    const main = await camera.visit("clusters/lab");
    await main.getByText("All 3 nodes are ready").waitFor({ timeout: PATIENCE_MS });
    return camera.take(main, panel(main, "Cluster nodes"));
  },

  overview: overview(async (main) => {
    await main.getByText("server of lab").first().waitFor();
    await main
      .getByText(/^[\d.]+\sms$/)
      .first()
      .waitFor();
  }),

  "node-down": overview(async (main, demo) => {
    writeFileSync(join(demo.directory, "pi-b", "power"), "off");
    await panel(main, "Needs attention").getByRole("link", { name: "pi-b is down", exact: true }).waitFor();
    await panel(main, "Nodes").getByText("2 of 3 up").waitFor();
  }, "Nodes"),
};
