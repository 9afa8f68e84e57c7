import { randomBytes } from "node:crypto";
import type { RestoreTrial, TrialOutcome, TrialRequest } from "@pi-controller/backups";
import type { Clock, Logger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { newSetupCode } from "@pi-controller/trust";
import { spareMemoryBytes } from "../machine/memory-profile.ts";
import { isTrial, TemporaryPeer } from "./temporary-peer.ts";

/** The memory for a second peer, and for hashing one password. */
const NEEDED_BYTES = 220 * 1024 ** 2;
/** Leaves a slow card time to store hundreds of devices and rules. */
const WITHIN_MS = 15 * 60_000;

export interface PeerTrialComponents {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Restores backups into a temporary peer as a user would: through its setup API with a new password, and then logs in. */
export class PeerTrial implements RestoreTrial {
  readonly report = isTrial() ? (outcome: TrialOutcome) => void process.send?.(outcome) : undefined;
  readonly #components: PeerTrialComponents;
  readonly #directory: string;

  /** @param options.directory the peer's data directory, which nothing else may use */
  constructor(components: PeerTrialComponents, options: { readonly directory: string }) {
    this.#components = components;
    this.#directory = options.directory;
  }

  refusal(): string | undefined {
    if (isTrial()) return "This peer is itself running a trial restore";
    const free = spareMemoryBytes();
    if (free >= NEEDED_BYTES) return undefined;
    const megabytes = (bytes: number) => `${Math.round(bytes / 1024 ** 2)} MB`;
    return `The node that made the backup had ${megabytes(free)} of free memory, but a trial restore needs ${megabytes(NEEDED_BYTES)}`;
  }

  async run(request: TrialRequest, stopped: AbortSignal): Promise<TrialOutcome> {
    const { clock, logger } = this.#components;
    const setupCode = newSetupCode();
    const signal = AbortSignal.any([stopped, AbortSignal.timeout(WITHIN_MS)]);
    const peer = await TemporaryPeer.start(clock, { directory: this.#directory, setupCode, signal });
    try {
      return await restoreAt(peer, setupCode, request);
    } catch (error) {
      stopped.throwIfAborted();
      logger.warn(
        { log: peer.log },
        "The trial restore failed; these are the temporary peer's last log lines",
      );
      if (!signal.aborted) throw error;
      throw new MeshError("DEADLINE_EXCEEDED", `The restore took more than ${WITHIN_MS / 60_000} minutes`);
    } finally {
      await peer.remove();
    }
  }
}

async function restoreAt(
  peer: TemporaryPeer,
  code: string,
  { backup, key, userName }: TrialRequest,
): Promise<TrialOutcome> {
  const password = randomBytes(18).toString("base64url");
  await peer.until(() => peer.ask("GET", "/api/v2/session"));
  const restore = { code, backup, key, userName, newPassword: password, replaces: null };
  await peer.ask("POST", "/api/v2/setup/restore", { body: restore, bearer: code });
  const isMember = async () => {
    const { body } = await peer.ask("GET", "/api/v2/session");
    return (body as { state: string }).state === "member" ? true : undefined;
  };
  await peer.until(isMember);
  const outcome = await peer.until(async () => peer.outcome);
  await peer.until(() => peer.ask("POST", "/api/v2/session", { body: { userName, password } }));
  return outcome;
}
