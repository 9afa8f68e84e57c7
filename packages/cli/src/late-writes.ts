import { writePins } from "@pi-controller/client/routes";
import type { GpioBatch } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import type { Command } from "./commands.ts";
import type { MeshSession } from "./connection/mesh-session.ts";

/**
 * Sent after a wait for a rate limit, an "on" could undo an "off" that was given later.
 *
 * @param writesAreOff by the id of each pin that the command writes to, which its input alone does not show
 * @throws MeshError if the command has waited, and does more than switch off. A batch's writes of "off" are made first.
 */
export async function refuseLateOn(
  { mesh, procedure }: { readonly mesh: MeshSession; readonly procedure: Command },
  input: unknown,
  writesAreOff: ReadonlyMap<string, boolean>,
): Promise<void> {
  const { heldUpBy } = mesh;
  if (heldUpBy === undefined) return;
  const { data } = procedure.input.safeParse(input);
  const turnsOff =
    writesAreOff.size > 0
      ? [...writesAreOff.values()].every(Boolean)
      : data !== undefined && procedure.turnsOff?.(data) === true;
  if (turnsOff) return;
  const { writes = [] } = (data ?? {}) as Partial<GpioBatch>;
  const offs = writes.filter(({ id }) => writesAreOff.get(id) === true);
  if (offs.length === 0) throw heldUpBy;
  const { results } = await (await mesh.client()).call(writePins, { writes: offs });
  const failures = results.flatMap(({ error }) => error?.detail ?? []);
  const message = [heldUpBy.message, "Only the writes that switch off were sent.", ...failures].join("\n");
  throw new MeshError(heldUpBy.code, message, heldUpBy.details);
}
