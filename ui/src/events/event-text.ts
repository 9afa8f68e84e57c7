import { type EventType, eventTypes, type MeshEvent } from "@pi-controller/schema";
import { formatCelsius } from "../format/quantity.ts";
import { formatClockError, formatDuration, formatMoment } from "../format/time.ts";

export type Severity = "good" | "info" | "warning" | "bad";

/** An event in words, without the name of the node that it is about. */
interface EventText {
  readonly severity: Severity;
  readonly text: string;
}

/**
 * What an event says, for people. One of a type or with data that this page does not know comes from a newer
 * peer: it is shown with its data as it is.
 *
 * @param nameOf the name of a node by its id, for events that mention others
 */
export function describeEvent(event: MeshEvent, nameOf: (id: string) => string): EventText {
  const { severity, text } = describeKnown(event, nameOf) ?? info(plainData(event.data));
  return { severity, text: text.replace(PEER_ID, nameOf) };
}

/** Ids inside of sentences that peers wrote: an Ed25519 peer id in base58 (libp2p's "Peer Ids"). */
const PEER_ID = /12D3KooW[1-9A-HJ-NP-Za-km-z]{44}/g;

/** Which node the event is about: the name in the roster, or that which a node had that is there no more. */
export function subjectOf(event: MeshEvent, names: ReadonlyMap<string, string>): string | null {
  const { name } = event.data;
  return names.get(event.node) ?? (typeof name === "string" ? name : null);
}

type Data<Type extends EventType> = ReturnType<(typeof eventTypes)[Type]["data"]["parse"]>;

type Describe<Type extends EventType> = (data: Data<Type>, nameOf: (id: string) => string) => EventText;

const good = (text: string): EventText => ({ severity: "good", text });
const info = (text: string): EventText => ({ severity: "info", text });
const warning = (text: string): EventText => ({ severity: "warning", text });
const bad = (text: string): EventText => ({ severity: "bad", text });

const describers: { readonly [Type in EventType]: Describe<Type> } = {
  "cluster.node.added": ({ name, kind }) =>
    info(kind === "manual" ? `registered by hand as ${name}` : `joined the mesh as ${name}`),
  "cluster.node.updated": ({ changed }) => info(`changed its ${changed.join(", ")}`),
  "cluster.node.removed": () => info("was removed from the mesh"),
  "cluster.node.started": ({ version, bootEpoch }) => good(`started, version ${version}, boot ${bootEpoch}`),
  "cluster.node.stopping": ({ reason }) => info(`is stopping: ${reason}`),
  "cluster.node.alive": ({ previous }) => good(`is alive (was ${previous})`),
  "cluster.node.suspected": ({ reason }) => warning(`may be gone: ${reason}`),
  "cluster.node.failed": ({ reason }) => bad(`is down: ${reason}`),
  "cluster.node.left": () => info("left the mesh"),
  "operation.started": ({ title, by }) => info(`${title}: started by ${by}`),
  "operation.cancelled": ({ title, by }) => warning(`${title}: cancelled by ${by}`),
  "operation.ended": ({ title, state }) => (state === "done" ? good : warning)(`${title}: ${state}`),
  "backup.made": () => info("backed the mesh up"),
  "backup.proved": () => good("restored the backup for a trial: all was there"),
  "backup.failed": ({ problem }) => bad(`could not restore the backup for a trial: ${problem}`),
  "mesh.partition.suspected": ({ reachable, unreachable }, nameOf) =>
    bad(`has lost contact with ${unreachable.map(nameOf).join(", ")}; ${reachable} nodes are reachable`),
  "mesh.partition.healed": ({ durationMs }) =>
    good(`can reach the whole mesh again, after ${formatDuration(durationMs)}`),
  "security.node.admitted": ({ name, by, joinToken }) =>
    good(
      joinToken === null ? `was admitted as ${name} by ${by}` : `was admitted as ${name} with a join token`,
    ),
  "security.node.revoked": ({ by, reason }) =>
    warning(`was revoked by ${by}${reason === "" ? "" : `: ${reason}`}`),
  "security.node.left": () => info("left the mesh and erased its keys"),
  "security.join-token.overused": ({ joinToken, uses, used }) =>
    warning(`reports that join token ${joinToken} admitted ${used} nodes instead of ${uses}`),
  "security.user.changed": ({ userName, change }) => info(`changed user ${userName}: ${change}`),
  "security.login.locked": ({ address, userName }) =>
    warning(`temporarily blocks logins as ${userName} from ${address}: too many failed attempts`),
  "security.certificate.renewed": ({ expiresAt }) =>
    good(`renewed its certificate, valid until ${formatMoment(expiresAt)}`),
  "security.identity.duplicated": () =>
    warning(
      "runs on two machines: its outputs are in their safe state until an admin chooses which one to keep",
    ),
  "security.clock.behind": ({ behindByMs }) => warning(`has a clock that is ${formatClockError(behindByMs)}`),
  "hardware.temperature.high": ({ celsius }) => warning(`is hot: ${formatCelsius(celsius)}`),
  "hardware.temperature.normal": ({ celsius }) => good(`has cooled down to ${formatCelsius(celsius)}`),
  "hardware.voltage.low": () => warning("is under-voltage: check its power supply"),
  "hardware.voltage.normal": () => good("has enough voltage again"),
  "storage.wear.high": ({ problem }) => warning(`wears out its disk: ${problem}`),
  "gpio.reservation.granted": ({ resource, name, holder }) =>
    info(`granted ${pinOf(resource, name)} to ${holder}`),
  "gpio.reservation.waiting": ({ resource, name, holder }) =>
    info(`put ${holder} in the queue for ${pinOf(resource, name)}`),
  "gpio.reservation.ended": ({ resource, name, holder, reason, by }) =>
    (reason === "released" ? info : warning)(
      `took ${pinOf(resource, name)} back from ${holder}: ${reason}${by === holder ? "" : ` (${by})`}`,
    ),
  "gpio.reservation.transferred": ({ resource, name, holder, from }) =>
    info(`handed ${pinOf(resource, name)} over from ${from} to ${holder}`),
  "gpio.desired.discarded": ({ resource, name, reason }) =>
    warning(`discarded the value set for ${pinOf(resource, name)} while it was offline: ${reason}`),
  "gpio.hardware.failed": ({ resource, problem }) => bad(`reports a problem with ${resource}: ${problem}`),
  "gpio.stop.set": ({ scope, cause, by, reason }) =>
    bad(
      `emergency stop of ${scope === "mesh" ? "all nodes" : "its outputs"} by ${cause === "user" ? by : cause}` +
        (reason === "" ? "" : `: ${reason}`),
    ),
  "gpio.stop.cleared": ({ scope, by }) =>
    warning(`emergency stop of ${scope === "mesh" ? "all nodes" : "its outputs"} cleared by ${by}`),
};

function pinOf(resource: string, name: string | null): string {
  return name === null ? resource : `${resource} (${name})`;
}

function describeKnown({ type, data }: MeshEvent, nameOf: (id: string) => string): EventText | null {
  if (!isKnownType(type)) return null;
  const parsed = eventTypes[type].data.safeParse(data);
  if (!parsed.success) return null;
  // The schema of this very type has passed the data; TypeScript cannot follow that through two tables.
  const describe = describers[type] as (data: unknown, nameOf: (id: string) => string) => EventText;
  return describe(parsed.data, nameOf);
}

function isKnownType(type: string): type is EventType {
  return Object.hasOwn(eventTypes, type);
}

function plainData(data: MeshEvent["data"]): string {
  return Object.entries(data)
    .map(([key, value]) => `${key}: ${typeof value === "string" ? value : JSON.stringify(value)}`)
    .join(", ");
}
