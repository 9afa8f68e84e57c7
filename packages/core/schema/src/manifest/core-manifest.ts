import * as z from "zod";
import { type EventsOf, eventText, localEvent, meshEvent } from "./events.ts";
import { adminOnly, defineManifest, readableByAll } from "./manifest.ts";

const { good, info, warning } = eventText;

/** The resources and events of the core packages, which every peer has whatever its features are. */
export const coreManifest = defineManifest({
  name: "peer",
  resources: {
    nodes: readableByAll,
    metrics: readableByAll,
    events: readableByAll,
    mesh: readableByAll,
    health: readableByAll,
    users: adminOnly,
    roles: adminOnly,
    sessions: adminOnly,
    "api-tokens": adminOnly,
    "join-tokens": adminOnly,
    "pending-nodes": adminOnly,
    certificates: adminOnly,
    "client-certificates": adminOnly,
    audit: adminOnly,
    inventory: adminOnly,
    // No procedure uses this yet, but released roles and tokens can name it.
    jobs: { operator: ["*"] },
  },
  events: {
    "security.node.admitted": meshEvent(
      { name: z.string(), by: z.string(), joinToken: z.string().nullable() },
      ({ name, by, joinToken }) =>
        good(`was admitted as ${name} ${joinToken === null ? `by ${by}` : "with a join token"}`),
    ),
    "security.node.revoked": meshEvent(
      { name: z.string(), by: z.string(), reason: z.string() },
      ({ by, reason }) => warning(`was revoked by ${by}${reason === "" ? "" : `: ${reason}`}`),
    ),
    "security.node.left": meshEvent({ name: z.string() }, () => info("left the mesh and erased its keys")),
    "security.join-token.overused": localEvent(
      { joinToken: z.string(), uses: z.int(), used: z.int() },
      ({ joinToken, uses, used }) =>
        warning(`reports that join token ${joinToken} admitted ${used} nodes instead of ${uses}`),
    ),
    "security.user.changed": meshEvent({ userName: z.string(), change: z.string() }, ({ userName, change }) =>
      info(`changed user ${userName}: ${change}`),
    ),
    "security.credentials.changed": meshEvent(
      { procedure: z.string(), change: z.string(), target: z.string(), by: z.string(), address: z.string() },
      ({ by, change, target }) => info(`reports that ${by} ${change}${target === "" ? "" : `: ${target}`}`),
    ),
    "security.login.locked": meshEvent(
      { address: z.string(), userName: z.string() },
      ({ address, userName }) =>
        warning(`temporarily blocked logins as ${userName} from ${address}: too many failed attempts`),
    ),
    "security.second-factor.locked": meshEvent(
      { address: z.string(), userName: z.string() },
      ({ address, userName }) =>
        warning(
          `temporarily blocked codes of ${userName}: the right password came with too many wrong codes, last from ${address}`,
        ),
    ),
    "security.second-factor.required": meshEvent({ requiredOf: z.string() }, ({ requiredOf }) =>
      info(`now requires a second factor of ${requiredOf}`),
    ),
    "security.certificate.renewed": meshEvent({ expiresAt: z.string() }, ({ expiresAt }, format) =>
      good(`renewed its certificate, valid until ${format.moment(expiresAt)}`),
    ),
    "security.certificate.needed": meshEvent({ message: z.string() }, ({ message }) =>
      warning(`needs a new certificate. ${message}`),
    ),
    "security.root.kept": meshEvent({ by: z.string(), fingerprint: z.string() }, ({ by }) =>
      warning(
        `cancelled the replacement of the mesh's root certificate for ${by}: keep the old one on your devices`,
      ),
    ),
    "security.credential.expiring": meshEvent(
      {
        credential: z.string(),
        name: z.string(),
        userName: z.string(),
        expiresAt: z.string(),
        message: z.string(),
      },
      ({ expiresAt, name, userName }, format) =>
        warning(
          `reports that the credential ${name} of ${userName} is in use, and valid only until ${format.moment(expiresAt)}`,
        ),
    ),
    "security.root.replacing": meshEvent({ by: z.string(), fingerprint: z.string() }, ({ by }) =>
      warning(`began to replace the mesh's root certificate for ${by}: install the new one on your devices`),
    ),
    "security.root.replaced": meshEvent({ by: z.string(), fingerprint: z.string() }, ({ by }) =>
      good(`finished replacing the mesh's root certificate for ${by}: remove the old one from your devices`),
    ),
    "security.clock.unconfirmed": meshEvent({}, () =>
      warning("has been waiting for the time for ten minutes"),
    ),
    "security.clock.behind": meshEvent({ behindByMs: z.number() }, ({ behindByMs }, format) =>
      warning(`has a clock that is ${format.clockError(behindByMs)}`),
    ),
    "hardware.temperature.high": meshEvent({ celsius: z.number() }, ({ celsius }, format) =>
      warning(`is hot: ${format.celsius(celsius)}`),
    ),
    "hardware.temperature.normal": meshEvent({ celsius: z.number() }, ({ celsius }, format) =>
      good(`has cooled down to ${format.celsius(celsius)}`),
    ),
    "hardware.voltage.low": meshEvent({}, () => warning("reports under-voltage: check its power supply")),
    "hardware.voltage.normal": meshEvent({}, () => good("no longer reports under-voltage")),
    /** The disk reports that it is nearly worn out, or it may not last a year at the current rate of writes. */
    "storage.wear.high": meshEvent({ disk: z.string(), problem: z.string() }, ({ problem }) =>
      warning(`reports high disk wear: ${problem}`),
    ),
    /** Another node had a newer copy of this node's document than its card. */
    "storage.card.outdated": meshEvent({}, () => warning("started from an old copy of its card")),
  },
});

export type CoreEvents = EventsOf<typeof coreManifest>;
