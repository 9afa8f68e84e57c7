import type { Mutation } from "../mutation.ts";

const folder = "packages/core/mesh/src/membership";

export const membershipMutations: readonly Mutation[] = [
  {
    name: "membership-stale-report-wins",
    file: `${folder}/member.ts`,
    find: "return order > 0 || (order === 0 && severity[update.state] > severity[known.state]);",
    replace: "return order > 0 || severity[update.state] > severity[known.state];",
    why: "A worse state wins only within one version: a report on an older incarnation is already refuted.",
    invariant: "membership",
    hunt: {
      peers: 8,
      minutes: 3,
      faultsPerPeerMinute: 1,
      weights: { stop: 3, partition: 1, pause: 1 },
    },
  },
  {
    name: "membership-refutes-with-old-version",
    file: `${folder}/local-member.ts`,
    find: "this.#setVersion(versionAfter(claim));",
    replace: "this.#setVersion({ bootEpoch: claim.bootEpoch, incarnation: claim.incarnation });",
    why: "A member must raise its incarnation to refute a report, because the same version cannot win.",
    invariant: "membership",
    hunt: { peers: 8, minutes: 4 },
  },
  {
    name: "membership-incarnation-before-boot-epoch",
    file: `${folder}/member.ts`,
    find: "return a.bootEpoch - b.bootEpoch || a.incarnation - b.incarnation;",
    replace: "return a.incarnation - b.incarnation || a.bootEpoch - b.bootEpoch;",
    why: "A restarted process is newer than the previous one, whatever that one's incarnation was.",
    invariant: "membership",
    hunt: { peers: 5, minutes: 3, faultsPerPeerMinute: 1, weights: { pause: 1, kill: 1 } },
  },
  {
    name: "membership-confirmations-off-by-one",
    file: `${folder}/suspicion.ts`,
    find: "return Math.max(this.#witnesses.size - 1, 0);",
    replace: "return Math.max(this.#witnesses.size - CONFIRMATIONS_WANTED, 0);",
    why: "One accusation and two confirmations reduce the suspicion timeout to its minimum.",
    invariant: "deaths",
    hunt: {
      peers: 8,
      strangers: 0,
      minutes: 2,
      faultsPerPeerMinute: 0.4,
      weights: { "power-off": 1 },
    },
  },
  {
    name: "membership-dead-are-not-probed",
    file: `${folder}/probe-schedule.ts`,
    find: 'return table.connected.has(id) ? table.get(id)?.state === "dead" : table.isPresent(id);',
    replace: "return !table.connected.has(id) && table.isPresent(id);",
    why: "After a short partition, both sides consider each other dead but are still connected.",
    invariant: "membership",
    hunt: { peers: 4, minutes: 4, faultsPerPeerMinute: 0.5, weights: { partition: 1 } },
  },
  {
    name: "membership-dead-are-not-notified",
    file: `${folder}/membership-tracker.ts`,
    find: 'member.state === "alive" || member.state === "unknown") return news;',
    replace: "!isPresent(member.state)) return news;",
    why: "A member cannot refute a report of its death unless it receives it.",
    invariant: "membership",
    hunt: {
      peers: 4,
      strangers: 0,
      minutes: 3,
      faultsPerPeerMinute: 1,
      weights: { pause: 1, partition: 1 },
    },
  },
  {
    name: "membership-failed-requests-stay-pending",
    file: `${folder}/membership-rpc.ts`,
    find: 'if (code === "DEADLINE_EXCEEDED" || code === "CANCELLED") return "silent";',
    replace: `if (code === "DEADLINE_EXCEEDED" || code === "CANCELLED") {
        this.#waiting++;
        return "silent";
      }`,
    why: "A failed request no longer counts as pending. Otherwise a peer eventually stops sending any.",
    invariant: "membership",
    hunt: { peers: 6, minutes: 6, faultsPerPeerMinute: 1, weights: { pause: 1, partition: 1 } },
  },
];
