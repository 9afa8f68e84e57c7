import type { Caller } from "@pi-controller/cli-kit";
import { bootLevelsOf, bootRefusalOf, bootWarningOf } from "@pi-controller/devices/boot";
import { pinSettings } from "@pi-controller/devices/contract";
import { DEVICE_HOLDER, unknownOverlayText } from "@pi-controller/hardware/schemas";
import { getReservation, showPins } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import type { Plan } from "./plan.ts";
import type { Problems } from "./problems.ts";
import { devices } from "./sections.ts";

/** Finds header pins that a device is about to take, but that the board lacks, that somebody else holds, or that would switch it on. */
export async function checkPins(mesh: Caller, plan: Plan, problems: Problems): Promise<void> {
  const moved = plan
    .of(devices)
    .saves.filter(({ spec }) => spec.expander === undefined)
    .flatMap((save) => pinSettings.map((field) => ({ save, field, gpio: save.spec[field] })))
    .filter(({ gpio }) => gpio !== undefined)
    .filter(
      ({ field, gpio, save: { before } }) => gpio !== before?.[field] || before?.expander !== undefined,
    );
  for (const id of new Set(moved.map(({ save }) => save.spec.node))) {
    const { header = [] } = (await ifAllowed(mesh.call(showPins, { id }))) ?? {};
    // Without a header, as on a PC, a number stands for a line of any GPIO chip.
    if (header.length === 0) continue;
    for (const { field, gpio, save } of moved.filter((each) => each.save.spec.node === id)) {
      const pin = header.find((each) => each.gpio === gpio);
      const holder = await holderOf(mesh, pin?.reservation ?? null);
      if (pin === undefined)
        problems.addField(save, { field, message: `GPIO${gpio} is not on this board's header` });
      // Only the node can tell whether an overlay is that of a sensor's own driver.
      else if (pin.reservedFor !== null && (pin.overlay === undefined || save.spec.chip === undefined))
        problems.addField(save, { field, message: `GPIO${gpio} is used for ${pin.reservedFor}` });
      else if (holder !== undefined && holder !== DEVICE_HOLDER)
        problems.addField(save, { field, message: `GPIO${gpio} is reserved by ${holder}` });
    }
  }
  for (const { header, save } of await outputsOnHeaders(mesh, plan)) {
    const refusal = bootRefusalOf(save.spec, header, save.before);
    if (refusal !== undefined) problems.addField(save, refusal);
  }
}

/** A line for each output that the plan saves, and that can be on while its Pi boots, and for each unknown overlay that a wired device may meet. */
export async function bootWarningsText(mesh: Caller, plan: Plan): Promise<string> {
  let text = "";
  for (const { header, save } of await outputsOnHeaders(mesh, plan)) {
    const warning = bootWarningOf(save.spec, header);
    if (warning !== undefined) text += `Warning for ${save.spec.name}: ${warning}\n`;
  }
  const wired = plan
    .of(devices)
    .saves.filter(({ spec }) =>
      [spec.gpios, ...pinSettings.map((field) => spec[field])].some((pin) => pin !== undefined),
    );
  for (const id of new Set(wired.map(({ spec }) => spec.node))) {
    const { nodeName, unknownOverlays = [] } = (await ifAllowed(mesh.call(showPins, { id }))) ?? {};
    for (const source of unknownOverlays) text += `Warning for ${nodeName}: ${unknownOverlayText(source)}\n`;
  }
  return text;
}

async function outputsOnHeaders(mesh: Caller, plan: Plan) {
  const outputs = plan.of(devices).saves.filter(({ spec }) => bootLevelsOf(spec).length > 0);
  const placed = [];
  for (const [id, saves] of Map.groupBy(outputs, ({ spec }) => spec.node)) {
    const { header = [] } = (await ifAllowed(mesh.call(showPins, { id }))) ?? {};
    placed.push(...saves.map((save) => ({ header, save })));
  }
  return placed;
}

async function holderOf(mesh: Caller, reservation: string | null): Promise<string | undefined> {
  if (reservation === null) return undefined;
  return (await ifAllowed(mesh.call(getReservation, { id: reservation })))?.holder.userName;
}

/** A user may manage devices without the right to see pins, a reservation may just have ended, and a node that is down checks later. */
function ifAllowed<T>(answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((error: unknown) => {
    if (error instanceof MeshError && ["NOT_FOUND", "PERMISSION_DENIED", "UNAVAILABLE"].includes(error.code))
      return undefined;
    throw error;
  });
}
