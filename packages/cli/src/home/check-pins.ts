import type { Caller } from "@pi-controller/cli-kit";
import { DEVICE_HOLDER } from "@pi-controller/hardware/schemas";
import { getReservation, showPins } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import type { Plan } from "./plan.ts";
import type { Problems } from "./problems.ts";
import { devices } from "./sections.ts";

/** Finds header pins that a device is about to take, but that the board lacks or somebody else holds. */
export async function checkPins(mesh: Caller, plan: Plan, problems: Problems): Promise<void> {
  const moved = plan
    .of(devices)
    .saves.filter(({ spec }) => spec.gpio !== undefined && spec.expander === undefined)
    .filter(({ before, spec }) => spec.gpio !== before?.gpio || before?.expander !== undefined);
  for (const id of new Set(moved.map(({ spec }) => spec.node))) {
    const { header = [] } = (await ifAllowed(mesh.call(showPins, { id }))) ?? {};
    // Without a header, as on a PC, a number stands for a line of any GPIO chip.
    if (header.length === 0) continue;
    for (const save of moved.filter(({ spec }) => spec.node === id)) {
      const { gpio } = save.spec;
      const pin = header.find((each) => each.gpio === gpio);
      const holder = await holderOf(mesh, pin?.reservation ?? null);
      if (pin === undefined)
        problems.addField(save, { field: "gpio", message: `GPIO${gpio} is not on this board's header` });
      else if (pin.reservedFor !== null) problems.addField(save, { field: "gpio", message: pin.reservedFor });
      else if (holder !== undefined && holder !== DEVICE_HOLDER)
        problems.addField(save, { field: "gpio", message: `GPIO${gpio} is reserved by ${holder}` });
    }
  }
}

async function holderOf(mesh: Caller, reservation: string | null): Promise<string | undefined> {
  if (reservation === null) return undefined;
  return (await ifAllowed(mesh.call(getReservation, { id: reservation })))?.holder.userName;
}

/** A user may manage devices without the right to see pins, and a reservation may just have ended. */
function ifAllowed<T>(answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((error: unknown) => {
    if (error instanceof MeshError && ["NOT_FOUND", "PERMISSION_DENIED"].includes(error.code))
      return undefined;
    throw error;
  });
}
