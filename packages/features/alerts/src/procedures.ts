import { type Implementation, implement, procedure, withDryRun } from "@pi-controller/procedures";
import { MeshError, nodeIdSchema } from "@pi-controller/schema";
import type { Alerting } from "./alerting.ts";
import type { ChannelStore } from "./channels/channel-store.ts";
import { createChannel, listAlerts, sendAlert, testChannel, updateChannel } from "./contract/index.ts";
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
  store: ChannelStore,
  { calls, nodes }: Pick<AlertsContext, "calls" | "nodes">,
): readonly Implementation[] {
  return [
    implement(listAlerts, async () => ({
      items: (await (await alerting.loadIfUsed())?.views.alerts()) ?? [],
    })),
    withDryRun(
      implement(createChannel, async (input, call) => {
        await (await import("./channels/channel-editor.ts")).addChannel(store, input, call);
        call.tell?.({ target: input.name });
        return store.resources.answer(input.name, call);
      }),
    ),
    withDryRun(
      implement(updateChannel, async (input, call) => {
        await (await import("./channels/channel-editor.ts")).changeChannel(store, input, call);
        return store.resources.answer(input.name, call);
      }),
    ),
    implement(testChannel, async ({ name }, call) => {
      await store.resources.log.adopt();
      const node = store.senderOf(store.get(name));
      if (node !== undefined) return calls.call(testFromNode, { name, node }, call);
      return {
        sender: nodes.nameOf(nodes.self),
        problem: (await alerting.load()).views.whyUnreachable(name),
      };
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
