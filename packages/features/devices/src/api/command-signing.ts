// Keeps a device's signed command in step with its settings. Those come from the copy that the device's node publishes, which a
// stolen node can forge. So a user only ever signs what their request says, or what was signed before.
import { isDeepStrictEqual } from "node:util";
import type { CallContext } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type { DeviceSettings, DeviceUpdate } from "../contract/index.ts";
import { type DevicesContext, type DevicesPorts, type SensorCommand } from "../ports.ts";
import { commandOf, commandsIn } from "../sensor-command.ts";

interface Placed {
  readonly node: NodeId;
  readonly settings: DeviceSettings;
}

interface Change {
  /** What the user has sent. */
  readonly request: DeviceUpdate;
  readonly secrets?: Readonly<Record<string, string>> | undefined;
  /** Left out for a device that is created. */
  readonly before?: Placed;
  /** Left out for a device that is deleted. */
  readonly after?: Placed;
}

/** Runs once the device's node has accepted the change. */
type Completion = () => Promise<unknown>;

const NOTHING: Completion = () => Promise.resolve();

/**
 * Checks that the caller may make the change that a device's command needs, if any.
 *
 * @throws MeshError PERMISSION_DENIED; INVALID_ARGUMENT if the command or its secrets have to be given again
 */
export async function prepareCommand(
  ports: Pick<DevicesPorts, "commands"> & Pick<DevicesContext, "names">,
  { after, before, request, secrets }: Change,
  call: CallContext,
): Promise<Completion> {
  const { name } = request;
  const [old, wanted] = [before, after].map((each) => each && commandOf(name, each.node, each.settings));
  if (secrets !== undefined && wanted === undefined)
    throw invalid("secrets", "only apply to a device with a command");
  if (old === undefined && wanted === undefined) return NOTHING;
  const commands = await commandsIn(ports);
  const signed = await commands.signed(name);
  // The job may belong to a device of the same name on another node.
  if (wanted === undefined)
    return signed?.command.node === before?.node ? commands.prepare(name, undefined, call) : NOTHING;

  const isUntouched = request.command === undefined && isDeepStrictEqual(wanted, old);
  if (secrets === undefined && (isUntouched || isDeepStrictEqual(wanted, signed?.command))) return NOTHING;
  checkProvenance(wanted, request, signed?.command);
  const lost = secrets === undefined && old !== undefined ? (signed?.secretNames ?? []) : [];
  if (lost.length > 0)
    throw invalid("secrets", `must be given again when the command changes or moves: ${lost.join(", ")}`);
  const submit = await commands.prepare(name, { command: wanted, secrets: secrets ?? {} }, call);
  return () =>
    submit().catch((error: unknown) => {
      const message = `${ports.names.nameOf(name)} was saved, but its command could not be started: ${errorMessage(error)}`;
      throw new MeshError(error instanceof MeshError ? error.code : "INTERNAL", message, { cause: error });
    });
}

function checkProvenance(
  wanted: SensorCommand,
  request: DeviceUpdate,
  signed: SensorCommand | undefined,
): void {
  const unsigned = "must be given again, because nobody has signed the current value";
  const isSigned = (field: keyof SensorCommand) => isDeepStrictEqual(wanted[field], signed?.[field]);
  const isPlaced = request.node !== undefined || isSigned("node");
  if (request.command === undefined && !(isSigned("command") && isPlaced)) throw invalid("command", unsigned);
  for (const field of ["busDevices", "serialPorts", "deviceFiles", "gpios"] as const) {
    if (request[field] === undefined && wanted[field].length > 0 && !isSigned(field))
      throw invalid(field, unsigned);
  }
}

function invalid(field: string, message: string): MeshError {
  return fieldError("Invalid device", field, message);
}
