import {
  type CallOrigin,
  type ChannelAnswer,
  errorAnswer,
  type Implementation,
  implement,
} from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import { MeshError, parseInput } from "@pi-controller/schema";
import { openPinChannel } from "../contract/channel.ts";
import { type PinRequest, type PinResult, pinRequestSchema } from "../contract/schemas/channel.ts";
import type { PinOwner } from "../owner/pin-owner.ts";
import { errorOfWrite } from "./pin-writes.ts";

/** After this long, the remaining requests wait for the next call, so that a slow bus cannot make a call miss its deadline. */
const TURN_MS = 10;
/** The same for the bytes read from buses, which bounds the size of the response. */
const TURN_BYTES = 16 * 1024;

/** @param owner resolves once this node's owner accepts requests */
export function channelProcedure(
  owner: () => Promise<PinOwner>,
  clock: Pick<Clock, "monotonic">,
): Implementation {
  return implement(
    openPinChannel,
    async ({ requests }, context) => answerRequests({ clock, owner: await owner() }, requests, context),
    (answers, { requests }) => answers.length <= requests.length,
  );
}

/**
 * Runs a channel's requests in order, each after the previous one has finished.
 *
 * @param requests not validated
 * @returns the answers to the first requests, and at least one
 */
async function answerRequests(
  { clock, owner }: { readonly clock: Pick<Clock, "monotonic">; readonly owner: PinOwner },
  requests: readonly unknown[],
  context: CallOrigin,
): Promise<readonly ChannelAnswer[]> {
  const untilMs = clock.monotonic() + TURN_MS;
  const answers: ChannelAnswer[] = [];
  let bytes = 0;
  for (const request of requests) {
    try {
      const result = await run(owner, parseInput(pinRequestSchema, request, "request"), context);
      answers.push({ kind: "result", result });
      if ("results" in result) bytes += result.results.reduce((sum, read) => sum + (read?.length ?? 0), 0);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      answers.push(errorAnswer(error));
    }
    if (bytes >= TURN_BYTES || clock.monotonic() >= untilMs) break;
  }
  return answers;
}

async function run(owner: PinOwner, request: PinRequest, context: CallOrigin): Promise<PinResult> {
  switch (request.op) {
    case "read":
      return [...(await owner.read(request.ids, context))];
    case "write":
      return (await owner.write(request.writes, context)).map((result) => {
        if ("error" in result) throw errorOfWrite(result.error);
        return result.observed;
      });
    case "mode":
      return (await owner.setMode(request.id, request, context)).observed;
    case "renew":
      return owner.renew(request.id, request, context);
    case "i2c":
      return owner.i2c(request.id, request, context);
    case "spi": {
      const { op: _, id, ...transaction } = request;
      return owner.spi(id, transaction, context);
    }
  }
}
