import {
  type CallContext,
  type Implementation,
  implement,
  procedure,
  withDryRun,
} from "@pi-controller/procedures";
import { MeshError, nodeIdSchema } from "@pi-controller/schema";
import type { Alerting } from "./alerting.ts";
import {
  type ChannelView,
  createChannel,
  deleteChannel,
  getChannel,
  listAlerts,
  listChannels,
  sendAlert,
  testChannel,
  updateChannel,
} from "./contract/index.ts";
import type { AlertsContext } from "./ports.ts";

export interface LazyAlerting {
  load(): Promise<Alerting>;
  /** Loads nothing in a mesh without channels. */
  loadIfUsed(): Promise<Alerting | undefined>;
}

const testFromNode = procedure({
  name: "alerts.test-from",
  summary: "Send a test message from a node that has the channel's secret",
  input: testChannel.input.extend({ node: nodeIdSchema }),
  output: testChannel.output,
  right: testChannel.right,
  at: ({ node }) => node,
  isPart: true,
  isUntimed: true,
});

export function alertProcedures(
  alerting: LazyAlerting,
  { calls, nodes }: Pick<AlertsContext, "calls" | "nodes">,
): readonly Implementation[] {
  return [
    implement(listAlerts, async () => ({
      items: (await (await alerting.loadIfUsed())?.views.alerts()) ?? [],
    })),
    implement(listChannels, async () => ({
      items: (await (await alerting.loadIfUsed())?.views.channels()) ?? [],
    })),
    implement(getChannel, async ({ name }, call) => {
      const loaded = await alerting.loadIfUsed();
      if (loaded === undefined) throw new MeshError("NOT_FOUND", `Alert channel ${name} not found`);
      return withRevision(loaded, name, call);
    }),
    withDryRun(
      implement(createChannel, async (input, call) => {
        const { editor, views } = await alerting.load();
        await editor.create(input, call);
        call.tell?.({ target: input.name });
        return views.channel(input.name);
      }),
    ),
    withDryRun(
      implement(updateChannel, async (input, call) => {
        const loaded = await alerting.load();
        await loaded.editor.update(input, call);
        return withRevision(loaded, input.name, call);
      }),
    ),
    withDryRun(
      implement(deleteChannel, async ({ name }, call) => (await alerting.load()).editor.delete(name, call)),
    ),
    implement(testChannel, async ({ name }, call) => {
      const loaded = await alerting.load();
      const node = loaded.senderOf(name);
      if (node !== undefined) return calls.call(testFromNode, { name, node }, call);
      return { sender: nodes.nameOf(nodes.self), problem: loaded.views.whyUnreachable(name) };
    }),
    implement(testFromNode, async ({ name }) => (await alerting.load()).test(name)),
    implement(sendAlert, async (alert) => {
      const queued = await (await alerting.loadIfUsed())?.send(alert);
      if (queued === undefined || queued.channels.length === 0) {
        throw new MeshError("FAILED_PRECONDITION", 'No active alert channel includes the topic "rules"');
      }
      if (!queued.isSaved) {
        throw new MeshError(
          "UNAVAILABLE",
          "The alert was queued but could not be saved, so a restart may lose it",
        );
      }
      return { channels: queued.channels };
    }),
  ];
}

function withRevision({ store, views }: Alerting, name: string, call: CallContext): Promise<ChannelView> {
  call.tell?.({ revision: store.settings.records.revisionOf(name) });
  return views.channel(name);
}
