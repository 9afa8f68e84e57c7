import { request } from "node:https";
import { type LookUpHost, lookUpHost } from "@pi-controller/mesh";
import { backoffMs, type Clock, type Logger, type Random, sleep, urlHost } from "@pi-controller/runtime";
import { describeNetworkError, type EnrolmentKnock, MeshError, type NodeId } from "@pi-controller/schema";
import { type JoinTokenSecret, joinTokenSigningKey, toBase64Url } from "../../crypto/index.ts";
import { knockBytes } from "../protocol/transcript.ts";

interface Components {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Where this node can be dialled. */
  readonly addresses: () => readonly string[];
  readonly sendKnock?: typeof httpsKnock;
}

interface Options {
  readonly self: NodeId;
  readonly name: string;
  readonly token: JoinTokenSecret;
  /** Origins of members' APIs. */
  readonly origins: readonly string[];
  /** When this program was made, in ms since 1970: it is not earlier. */
  readonly buildDateMs: number;
}

/**
 * Until it is admitted: the member that took a knock may have been busy, or gone a moment later. Soon at first, as members may start
 * at the same time.
 */
const AGAIN = { initialMs: 2_000, maximumMs: 5 * 60_000, jitterFraction: 0.2 };
/** As many as a knock may hold. */
const MAX_ADDRESSES = 16;

/** Tells members that multicast does not reach that a node with a join token waits here, until it is aborted. Never rejects. */
export async function keepKnocking(
  components: Components,
  options: Options,
  signal: AbortSignal,
): Promise<void> {
  const { clock, logger, random, sendKnock = httpsKnock } = components;
  const { buildDateMs, name, origins, self, token } = options;
  const key = joinTokenSigningKey(token);

  const tell = async (origin: string) => {
    const addresses = components.addresses().slice(0, MAX_ADDRESSES);
    if (addresses.length === 0 || signal.aborted) return;
    try {
      const at = new Date(Math.max(clock.now(), buildDateMs)).toISOString();
      const knock = { node: self, name, joinToken: token.id, addresses, at };
      await sendKnock(origin, { ...knock, signature: toBase64Url(key.sign(knockBytes(knock))) }, signal);
      logger.info({ origin }, "Told a member that this node waits to be admitted with its join token");
    } catch (error) {
      if (signal.aborted) return;
      const reason = error instanceof MeshError ? error.message : String(error);
      logger.info({ origin, reason }, "A member could not be told that this node waits");
    }
  };

  for (let count = 1; !signal.aborted; count++) {
    for (const origin of origins) await tell(origin);
    try {
      await sleep(clock, backoffMs(count, AGAIN, random), signal);
    } catch (error) {
      if (!signal.aborted) logger.error({ error }, "This node knocks no more at the members it was told of");
      return;
    }
  }
}

const PATH = "/api/v1/enrolment/knock";
const TIMEOUT_MS = 5_000;

/**
 * Knocks at a member's API. A name may stand for several machines, of which some are no members: the first that takes the
 * knock is enough.
 *
 * The certificate is not verified: a node that belongs to no mesh has no root to verify it with, and what it sends is
 * no secret. An impostor in the member's place learns where a node waits, and can do nothing with it: the node
 * lets itself be admitted by the mesh of its token alone.
 *
 * @param origin as `https://192.168.1.20:8080`
 * @throws MeshError UNAVAILABLE when nobody takes it there
 */
export async function httpsKnock(
  origin: string,
  knock: EnrolmentKnock,
  signal: AbortSignal,
  lookUp: LookUpHost = lookUpHost,
): Promise<void> {
  const reasons: string[] = [];
  try {
    for (const address of await lookUp(new URL(origin).hostname.replace(/^\[|\]$/g, ""))) {
      const url = new URL(PATH, origin);
      url.hostname = urlHost(address);
      const refusal = await knockAt(url, JSON.stringify(knock), signal);
      if (refusal === undefined) return;
      reasons.push(`${url.host}: ${refusal}`);
    }
  } catch (error) {
    reasons.push(describeNetworkError(error));
  }
  throw new MeshError("UNAVAILABLE", `No member takes the knock at ${origin}: ${reasons.join("; ")}`);
}

/** @returns why it was not taken; undefined when it was */
function knockAt(url: URL, body: string, signal: AbortSignal): Promise<string | undefined> {
  const headers = { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
  const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const options = { method: "POST", headers, rejectUnauthorized: false, signal: limited };
  return new Promise((resolve) => {
    const sending = request(url, options, (response) => {
      const status = response.statusCode ?? 0;
      // Only the status matters.
      response.destroy();
      resolve(status >= 200 && status < 300 ? undefined : `it answered ${status}`);
    });
    sending.on("error", (error) => resolve(describeNetworkError(error)));
    sending.end(body);
  });
}
