import type { MeshAlarms, RuleAlarm } from "@pi-controller/device-model";
import { Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { conditionDevicesOf } from "./contract/index.ts";
import { withdrawalsCollection } from "./migrations/withdrawals.ts";
import type { RulesContext } from "./ports.ts";
import {
  type AlarmRecord,
  alarmKey,
  alarmsCollection,
  type PlacedRule,
  rulesCollection,
} from "./published.ts";

interface Components extends Pick<RulesContext, "documents" | "nodes"> {
  /** The nodes' copies. Those that a node which is down has yet to delete or disable are shown as if it had. */
  readonly rules: () => readonly PlacedRule[];
  readonly observeChanges: (listener: () => void) => Unsubscribe;
  /** Asks about a rule of this node. */
  readonly isSuspended: (rule: string) => boolean;
}

export function meshAlarms({ documents, isSuspended, nodes, observeChanges, rules }: Components): MeshAlarms {
  const recordsOf = (node: NodeId) => documents.node(node).collection(alarmsCollection);
  // A node that is down cannot end the alarm of a rule that was deleted or disabled meanwhile.
  const isCurrent = (node: NodeId, { rule }: AlarmRecord) =>
    nodes.isAlive(node) || rules().some((copy) => copy.node === node && copy.alarm?.rule === rule);
  const alarmOf = ({ alarm, node, spec }: PlacedRule): RuleAlarm | [] => {
    const { alert, displayName, enabled, name: rule, placement } = spec;
    if (alert === undefined || (placement?.shares[0]?.node ?? node) !== node) return [];
    return {
      rule,
      displayName,
      node,
      title: alert.title,
      severity: alert.severity,
      devices: conditionDevicesOf(spec),
      isRunning: enabled && !(node === nodes.self && isSuspended(rule)),
      raised: alarm && { since: alarm.since, text: alarm.text },
      problem: recordsOf(node).get(alarmKey({ rule, kind: "unknown" }))?.text,
    };
  };
  return {
    byRule() {
      const alarms = rules().flatMap(alarmOf);
      // If two nodes have a rule of one name, all nodes must pick the same.
      alarms.sort((one, other) => one.node.localeCompare(other.node));
      return new Map(alarms.map((alarm) => [alarm.rule, alarm]));
    },
    byDevice() {
      const entries = nodes
        .all()
        .flatMap((node) =>
          recordsOf(node)
            .all()
            .filter((record) => record.kind === "alarm" && isCurrent(node, record)),
        )
        .sort((one, other) => one.since.localeCompare(other.since))
        .flatMap(({ devices, rule, severity, since, title }) =>
          devices.map((device) => ({ device, alarm: { rule, title, severity, since } })),
        );
      const groups = Map.groupBy(entries, ({ device }) => device);
      return new Map([...groups].map(([device, group]) => [device, group.map(({ alarm }) => alarm)]));
    },
    observe(listener) {
      const subscriptions = new Subscriptions();
      subscriptions.add(observeChanges(listener));
      subscriptions.add(documents.mesh.collection(withdrawalsCollection).observe(listener));
      subscriptions.add(documents.own.collection(rulesCollection).observe(listener));
      for (const node of nodes.all()) subscriptions.add(recordsOf(node).observe(listener));
      return () => subscriptions.end();
    },
  };
}
