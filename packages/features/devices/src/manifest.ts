import { adminOnly, defineManifest, eventText, meshEvent, writableByOperators } from "@pi-controller/schema";
import * as z from "zod";

const { bad, good, info } = eventText;
const name = z.string();
const by = z.string();

export const manifest = defineManifest({
  name: "devices",
  resources: {
    devices: writableByOperators,
    // Operating is a right of its own, so that a role can switch a device without being able to rewire it.
    "device-controls": { operator: ["*"], automation: ["update"] },
    // Readings drive rules and thermostats, so neither seeing nor operating a device allows reporting them.
    "device-readings": { operator: ["*"], automation: ["update"] },
    // Resetting a trip and lifting a block both go beyond operating. Only admins lift blocks.
    "device-trips": { operator: ["*"] },
    "device-blocks": adminOnly,
  },
  events: {
    "devices.device.created": meshEvent({ name, by }, (data) =>
      info(`added the device ${data.name} for ${data.by}`),
    ),
    "devices.device.updated": meshEvent({ name, by }, (data) =>
      info(`changed the device ${data.name} for ${data.by}`),
    ),
    "devices.device.renamed": meshEvent({ name, from: name, by }, (data) =>
      info(`renamed the device ${data.from} to ${data.name} for ${data.by}`),
    ),
    "devices.device.deleted": meshEvent({ name, by }, (data) =>
      info(`deleted the device ${data.name} for ${data.by}`),
    ),
    /** `to` is text such as `on` or `40 %`. A device that changes all the time reports only some of its changes. */
    "devices.device.operated": meshEvent({ name, to: z.string(), by }, (data) =>
      info(`set ${data.name} to ${data.to} (${data.by})`),
    ),
    "devices.device.failed": meshEvent({ name, problem: z.string() }, (data) =>
      bad(`reports that ${data.name} failed: ${data.problem}`),
    ),
    "devices.device.unreliable": meshEvent({ name, problem: z.string() }, (data) =>
      bad(`reports that ${data.name} keeps failing: ${data.problem}`),
    ),
    "devices.device.recovered": meshEvent({ name }, (data) => good(`reports that ${data.name} works again`)),
    /** Only for an output that does not trip at its limit. One that does so all the time reports only some. */
    "devices.device.timed-out": meshEvent({ name, seconds: z.number() }, (data) =>
      info(`told ${data.name} to switch off, because it reached its time limit`),
    ),
    "devices.device.tripped": meshEvent({ name, cause: z.string(), text: z.string() }, (data) =>
      bad(`reports that ${data.name} was ${data.text}`),
    ),
    "devices.device.reset": meshEvent({ name, by }, (data) => good(`reset ${data.name} for ${data.by}`)),
    /** With 0 `seconds`, a lift was ended early. */
    "devices.block.lifted": meshEvent({ name, rule: z.string(), seconds: z.number(), by }, (data) =>
      info(
        data.seconds === 0
          ? `let the rule ${data.rule} block ${data.name} again (${data.by})`
          : `lifted the block of ${data.name} by the rule ${data.rule} for ${data.seconds} s (${data.by})`,
      ),
    ),
  },
  vaultSubject: "receipts of device changes",
  stateFiles: {
    /** The devices that are wired to this node. */
    definitions: {
      name: "devices.json",
      backup: { part: "devices" },
      whenFull: "refuse",
      // A working copy would take a definition without its reservations.
      needsRealDisk: true,
      ifLost:
        "this node's devices are read from the mesh's copy again. Any that are still missing have to be restored from a backup",
    },
    /** The signed changes of devices that this node has applied. */
    appliedChanges: {
      name: "device-changes-applied.json",
      backup: { omitted: "derived" },
      whenFull: "spill",
      ifLost: "an earlier change of a device may be listed as a lost edit",
    },
    /** The hashes of the keys in the report URLs of this node's sensors. */
    reportKeys: {
      name: "report-keys.json",
      backup: { part: "report-urls" },
      whenFull: "refuse",
      // A working copy would forget that a key was revoked.
      needsRealDisk: true,
      ifLost: "this node's sensors need new report URLs",
    },
    /** The state of this node's rules and devices at an orderly stop. The next start removes it. */
    snapshots: {
      name: "snapshots.json",
      backup: { omitted: "transient" },
      whenFull: "spill",
      ifLost: "timers and sequences end, as after a power cut",
    },
    /** The totals of this node's counters, and the states that its outputs return to after a restart. */
    states: {
      name: "device-states.json",
      backup: { part: "devices" },
      whenFull: "spill",
      ifLost: "counters are reset, and outputs lose their last state",
    },
  },
});
