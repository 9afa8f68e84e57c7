import type { Gateway } from "@pi-controller/access";
import type { ChannelAnswer, ChannelBinding, ChannelDefinition, Procedures } from "@pi-controller/procedures";
import { type Clock, type Logger, RateLimiter } from "@pi-controller/runtime";
import { clientEpochSchema, MeshError, type NodeId, nodeIdSchema, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { ChannelStream } from "./channel-stream.ts";
import type { StreamSocket } from "./stream-socket.ts";
import type { StreamRequest, StreamSource } from "./stream-sockets.ts";

interface Components {
  readonly procedures: Procedures;
  readonly gateway: Gateway;
  readonly node: () => NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Each channel has one call in flight, and another node accepts 128 at a time from this one. */
const MAX_CHANNELS = { perUser: 16, inAll: 64 };
/** Calls to one node. It accepts 6,000 a second from this one, and the rest is left for other requests and emergency stops. */
const CALLS_PER_NODE = { perSecond: 5_000, burst: 500, maxSenders: MAX_CHANNELS.inAll };

const querySchema = z.strictObject({
  node: nodeIdSchema.optional(),
  clientEpoch: clientEpochSchema.optional(),
});

/** Creates a WebSocket source for each procedure that has a `channel`. */
export function channelSources(components: Components): readonly StreamSource[] {
  const { clock, gateway, logger, procedures } = components;
  const rate = new RateLimiter(CALLS_PER_NODE);
  /** The user of each open channel. */
  const users = new Map<StreamSocket, string>();

  function expectRoom(user: string): void {
    const ofUser = [...users.values()].filter((each) => each === user).length;
    if (users.size < MAX_CHANNELS.inAll && ofUser < MAX_CHANNELS.perUser) return;
    const { inAll, perUser } = MAX_CHANNELS;
    throw new MeshError(
      "RESOURCE_EXHAUSTED",
      `This node serves at most ${inAll} channels, ${perUser} per user`,
    );
  }

  function open(
    definition: ChannelDefinition,
    { equivalents }: ChannelBinding,
    socket: StreamSocket,
    { caller, query }: StreamRequest,
  ): ChannelStream {
    const { clientEpoch, node = components.node() } = parseInput(querySchema, query, "query");
    const context = gateway.contextOf(caller, { clientEpoch });
    const { userId, userName } = context.requester;
    const user = userId ?? `oidc ${userName}`;
    expectRoom(user);
    users.set(socket, user);
    const audit = (request: unknown, answer: ChannelAnswer) => {
      const op = opOf(request);
      const endpoint = Object.hasOwn(equivalents, op) ? equivalents[op] : undefined;
      if (endpoint === undefined) return;
      const code = answer.kind === "error" ? answer.code : undefined;
      const { principal: actor, origin } = caller;
      gateway.record({ edge: "websocket", endpoint, target: node, actor, origin, code });
    };
    return new ChannelStream(
      {
        socket,
        call: (requests) => procedures.call(definition, { node, requests }, context),
        admit: () => rate.take(node, clock.monotonic()),
        audit,
        onClosed: () => void users.delete(socket),
        clock,
        logger,
      },
      { node },
    );
  }

  return procedures.definitions.flatMap((definition): StreamSource[] => {
    const { channel, right } = definition;
    if (channel === undefined || right === "authenticated") return [];
    return [
      {
        path: channel.path,
        access: right,
        query: querySchema,
        takesRequests: true,
        open: (socket, request) => open(definition as ChannelDefinition, channel, socket, request),
      },
    ];
  });
}

function opOf(request: unknown): string {
  const op = typeof request === "object" && request !== null && "op" in request ? request.op : undefined;
  return typeof op === "string" ? op : "";
}
