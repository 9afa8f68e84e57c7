import { request } from "node:https";
import { type LookUpHost, lookUpHost } from "@pi-controller/mesh";
import { backoffMs, type Clock, type Logger, type Random, sleep, urlHost } from "@pi-controller/runtime";
import { describeNetworkError, type EnrolmentKnock, MeshError, type NodeId } from "@pi-controller/schema";
import { type JoinTokenSecret, joinTokenSigningKey, toBase64Url } from "../../crypto/index.ts";
import { joinRequestBytes } from "../protocol/transcript.ts";

interface Components {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Where this node can be dialled. */
  readonly addresses: () => readonly string[];
  readonly sendJoinRequest?: typeof httpsJoinRequest;
}

interface Options {
  readonly self: NodeId;
  readonly name: string;
  readonly token: JoinTokenSecret;
  /** Origins of members' APIs. */
  readonly origins: readonly string[];
  /** The program's build time in Unix ms, a lower bound for the current time. */
  readonly buildDateMs: number;
}

/**
 * Repeat until admitted, because the member that accepted a request may be busy or go down. The first retries are
 * quick, because members may be starting at the same time.
 */
const AGAIN = { initialMs: 2_000, maximumMs: 5 * 60_000, jitterFraction: 0.2 };
/** The limit in a join request. */
const MAX_ADDRESSES = 16;

/** Sends join requests to members that multicast cannot reach, until aborted. Never rejects. */
export async function sendJoinRequests(
  components: Components,
  options: Options,
  signal: AbortSignal,
): Promise<void> {
  const { clock, logger, random, sendJoinRequest = httpsJoinRequest } = components;
  const { buildDateMs, name, origins, self, token } = options;
  const key = joinTokenSigningKey(token);

  const tell = async (origin: string) => {
    const addresses = components.addresses().slice(0, MAX_ADDRESSES);
    if (addresses.length === 0 || signal.aborted) return;
    try {
      const at = new Date(Math.max(clock.now(), buildDateMs)).toISOString();
      const knock = { node: self, name, joinToken: token.id, addresses, at };
      await sendJoinRequest(
        origin,
        { ...knock, signature: toBase64Url(key.sign(joinRequestBytes(knock))) },
        signal,
      );
      logger.info({ origin }, "Sent a join request to a member");
    } catch (error) {
      if (signal.aborted) return;
      const reason = error instanceof MeshError ? error.message : String(error);
      logger.info({ origin, reason }, "Failed to send a join request to a member");
    }
  };

  for (let count = 1; !signal.aborted; count++) {
    for (const origin of origins) await tell(origin);
    try {
      await sleep(clock, backoffMs(count, AGAIN, random), signal);
    } catch (error) {
      if (!signal.aborted) logger.error({ error }, "Stopped sending join requests after an error");
      return;
    }
  }
}

const PATH = "/api/v2/enrolment/knock";
const TIMEOUT_MS = 5_000;

/**
 * Sends a join request to a member's API. The name may resolve to several machines, not all of them members; the first
 * that accepts is enough.
 *
 * The certificate is not verified: an unclaimed node has no root to verify it with, and the request is not secret. An
 * impostor learns only the node's address, because the node accepts admission only from its token's mesh.
 *
 * @param origin such as `https://192.168.1.20:8080`
 * @throws MeshError UNAVAILABLE if no machine accepts it
 */
export async function httpsJoinRequest(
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
      const refusal = await postJoinRequest(url, JSON.stringify(knock), signal);
      if (refusal === undefined) return;
      reasons.push(`${url.host}: ${refusal}`);
    }
  } catch (error) {
    reasons.push(describeNetworkError(error));
  }
  throw new MeshError(
    "UNAVAILABLE",
    `No member accepted the join request at ${origin}: ${reasons.join("; ")}`,
  );
}

/** @returns why the request was refused; undefined if it was accepted */
function postJoinRequest(url: URL, body: string, signal: AbortSignal): Promise<string | undefined> {
  const headers = { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
  const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const options = { method: "POST", headers, rejectUnauthorized: false, signal: limited };
  return new Promise((resolve) => {
    const sending = request(url, options, (response) => {
      const status = response.statusCode ?? 0;
      // Only the status matters.
      response.destroy();
      resolve(status >= 200 && status < 300 ? undefined : `it returned status ${status}`);
    });
    sending.on("error", (error) => resolve(describeNetworkError(error)));
    sending.end(body);
  });
}
