import type { NodeId } from "@pi-controller/schema";
import type { ChannelHealth } from "./channel-problems.ts";
import type { ChannelStore, StoredChannel } from "./channels/channel-store.ts";
import { formatOf } from "./channels/destination.ts";

import type { Alert, AlertView, ChannelView } from "./contract/index.ts";
import type { AlertsContext } from "./ports.ts";
import type { AlertState } from "./queue/alert-state.ts";
import { byTime, MAX_RECENT, type Report, reportOf } from "./queue/journal.ts";
import type { Ask } from "./requests.ts";

export interface AlertViewsComponents extends Pick<AlertsContext, "nodes"> {
  readonly store: ChannelStore;
  readonly state: Pick<AlertState, "journal">;
  readonly ask: Ask;
}

/** Shows channels and alerts at any node, by asking a holder. */
export class AlertViews {
  readonly #components: AlertViewsComponents;

  constructor(components: AlertViewsComponents) {
    this.#components = components;
  }

  /** @throws MeshError NOT_FOUND */
  channel(name: string): Promise<ChannelView> {
    return this.#view(this.#components.store.get(name));
  }

  /** Newest first. */
  async alerts(): Promise<AlertView[]> {
    const channels = this.#components.store.all();
    const reports = await Promise.all(channels.map((channel) => this.#report(channel, true)));
    const views = new Map<string, AlertView>();
    const viewOf = (alert: Alert) => {
      const view = views.get(alert.id) ?? { ...alert, delivered: [], waiting: [], refused: [] };
      views.set(alert.id, view);
      return view;
    };
    for (const [index, channel] of channels.entries()) {
      const { name } = channel.record;
      const { recent, refused, waiting } = reports[index] ?? this.ownReport(channel, true);
      for (const alert of recent) viewOf(alert).delivered.push(name);
      for (const alert of waiting) viewOf(alert).waiting.push(name);
      for (const { problem, ...alert } of refused) viewOf(alert).refused.push({ channel: name, problem });
    }
    return [...views.values()].sort(byTime).slice(-MAX_RECENT).toReversed();
  }

  health(): ChannelHealth[] {
    const { nodes, store } = this.#components;
    return store.all().map((channel) => {
      const { displayName, name, paused } = channel.record;
      const common = { name, paused, displayName };
      const senders = store.holdersOf(channel);
      if (!senders.some((node) => nodes.isAlive(node))) {
        return { ...common, problem: this.whyUnreachable(name), downHolders: senders };
      }
      const problem = store.isSender(channel) ? this.ownReport(channel, false).problem : null;
      return { ...common, problem, downHolders: [] };
    });
  }

  /** Explains why no node can send for a channel. @throws MeshError NOT_FOUND */
  whyUnreachable(name: string): string {
    const { nodes, store } = this.#components;
    const names = store.holdersOf(store.get(name)).map((node) => nodes.nameOf(node));
    return names.length === 0
      ? "No node has this channel's secret any more. Enter the destination again"
      : `None of the nodes that have this channel's secret are responding: ${names.join(", ")}`;
  }

  /** What this node knows about a channel's deliveries. */
  ownReport({ destination, record }: StoredChannel, withAlerts: boolean): Report {
    return {
      ...reportOf(this.#components.state.journal(record.id), withAlerts),
      format: formatOf(destination),
    };
  }

  async #view(channel: StoredChannel): Promise<ChannelView> {
    const { nodes, store } = this.#components;
    const { delaySeconds, displayName, kind, name, paused, to, topics } = channel.record;
    const unreachable = this.whyUnreachable(name);
    const report = await this.#report(channel, false);
    const { deliveredMs, problem, waitingCount } = report ?? {
      ...this.ownReport(channel, false),
      problem: unreachable,
    };
    const health = problem !== null ? "failing" : deliveredMs === null ? "untested" : "ok";
    const sender = (node: NodeId) => ({ node, name: nodes.nameOf(node), isAlive: nodes.isAlive(node) });
    return {
      ...{ name, kind, topics, delaySeconds, paused, to, problem },
      allTopics: topics,
      ...(displayName && { displayName }),
      format: report?.format ?? null,
      state: paused ? "paused" : health,
      waiting: waitingCount,
      deliveredAt: deliveredMs === null ? null : new Date(deliveredMs).toISOString(),
      senders: store.holdersOf(channel).map(sender),
    };
  }

  /** From the first holder that answers, since that one sends and so knows first. */
  async #report(channel: StoredChannel, withAlerts: boolean): Promise<Report | undefined> {
    const { ask, nodes, store } = this.#components;
    for (const node of store.holdersOf(channel)) {
      if (node === nodes.self) return this.ownReport(channel, withAlerts);
      if (!nodes.isAlive(node)) continue;
      const report = await ask(node, "alerts.report", { channel: channel.record.id, withAlerts });
      if (report !== undefined) return report;
    }
    return undefined;
  }
}
