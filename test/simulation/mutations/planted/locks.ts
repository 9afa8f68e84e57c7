import type { HuntScale, Mutation } from "../mutation.ts";

const folder = "packages/features/locks/src";
const scale: HuntScale = { scenario: "locks", peers: 6, minutes: 1, faultsPerPeerMinute: 2 };

export const lockMutations: readonly Mutation[] = [
  {
    name: "locks-minority-grants",
    file: `${folder}/protocol/voter-set.ts`,
    find: "return Math.floor(count / 2) + 1;",
    replace: "return Math.floor(count / 2);",
    why: "Any two quorums share a voter.",
    invariant: "lock-notes",
    hunt: scale,
  },
  {
    name: "locks-renewal-extends-nothing",
    file: `${folder}/voter/promise-table.ts`,
    find: "this.#promises.set(name, { ...promise, expiresAtMs });",
    replace: "void expiresAtMs;",
    why: "A voter keeps its promise for as long as the holder counts on it.",
    invariant: "lock-holders",
    hunt: { ...scale, peers: 3, faultsPerPeerMinute: 0 },
  },
  {
    name: "locks-release-any-lease",
    file: `${folder}/voter/promise-table.ts`,
    find: "return this.#promises.get(name)?.id === id && this.#promises.delete(name);",
    replace: "return this.#promises.delete(name);",
    why: "A late release does not end the next holder's lease.",
    invariant: "lock-holders",
    hunt: { ...scale, peers: 3, faultsPerPeerMinute: 0 },
  },
  {
    name: "locks-restart-forgets-promises",
    file: `${folder}/voter/voter-state.ts`,
    find: "this.#promises = new PromiseTable(header.tokenCeiling, promises, startedAtMs);",
    replace: "this.#promises = new PromiseTable(header.tokenCeiling, [], (this.#recoversAtMs = 0));",
    why: "A voter that restarts keeps its promises, or waits until they have run out.",
    invariant: "lock-holders",
    hunt: { ...scale, peers: 3, faultsPerPeerMinute: 6, weights: { kill: 1 } },
  },
  {
    name: "locks-handover-drops-promises",
    file: `${folder}/voters/merge.ts`,
    find: "promises: [...byName.values()].map((promises) => mergePromises(promises, majority)),",
    replace: "promises: [],",
    why: "New voters honour the leases of the old ones.",
    invariant: "lock-holders",
    hunt: scale,
  },
  {
    name: "locks-handover-drops-notes",
    file: `${folder}/voters/merge.ts`,
    find: "notes: [...notes.values()],",
    replace: "notes: [],",
    why: "Notes survive a change of the voters.",
    invariant: "lock-notes",
    hunt: scale,
  },
  {
    name: "locks-any-token",
    file: `${folder}/voter/promise-table.ts`,
    find: "if (terms.token <= this.highestToken(name)) return false;",
    replace: "",
    why: "Tokens rise even if the clock of the peer that proposes them is wrong.",
    invariant: "lock-tokens",
    hunt: { ...scale, peers: 3, weights: { "clock-jump": 1, "no-clock": 1 } },
  },
  {
    name: "locks-unfenced-note",
    file: `${folder}/voter/lock-voter.ts`,
    find: "const promise = state.promises.renewable(name, id, clock.monotonic());",
    replace: "const promise = state.promises.get(name, clock.monotonic());",
    why: "A holder whose lease has ended cannot leave a note.",
    invariant: "lock-notes",
    hunt: { ...scale, peers: 3, faultsPerPeerMinute: 0 },
  },
];
