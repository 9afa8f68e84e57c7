import type { Mutation } from "../mutation.ts";

const folder = "packages/core/trust/src";

export const trustMutations: readonly Mutation[] = [
  {
    name: "trust-gater-admits-revoked-nodes",
    file: `${folder}/statements/member-gater.ts`,
    find: "allows: (peer) => peer === self || trust.view.members.has(peer),",
    replace:
      "allows: (peer) => peer === self || trust.view.members.has(peer) || trust.view.revocations.has(peer),",
    why: "The gater admits only valid members, not revoked nodes that it still knows.",
    invariant: "trust",
    hunt: { peers: 6, minutes: 4, scenario: "trust" },
  },
  {
    name: "trust-gater-never-disconnects",
    file: `${folder}/statements/member-gater.ts`,
    find: "const gone = [...members.keys()].some((node) => !view.members.has(node));",
    replace: "const gone = view.members.size < members.size - 1;",
    why: "Connections to a node end as soon as it is revoked.",
    invariant: "trust",
    hunt: { peers: 6, minutes: 4, scenario: "trust" },
  },
  {
    name: "trust-gater-refuses-new-members",
    file: `${folder}/statements/member-gater.ts`,
    find: "isUnknown: (peer) => !trust.view.revocations.has(peer),",
    replace: "isUnknown: () => false,",
    why: "A node that starts from an image of its first day accepts the members that were admitted since.",
    invariant: "membership",
    hunt: {
      peers: 1,
      minutes: 0.5,
      scenario: "trust",
      quietMs: 0,
      faultsPerPeerMinute: 8,
      weights: { "old-disk": 1 },
    },
  },
  {
    name: "trust-revocation-off-by-one",
    file: `${folder}/statements/signer-rules.ts`,
    find: "return revocation !== undefined && member.version <= revocation.memberVersion;",
    replace: "return revocation !== undefined && member.version < revocation.memberVersion;",
    why: "A revocation voids the entry that it names, not only those before it.",
    invariant: "trust",
    hunt: { peers: 6, minutes: 4, scenario: "trust" },
  },
  {
    name: "trust-ignores-document-changes",
    file: `${folder}/statements/trust-replicator.ts`,
    find: "for (const { id } of changes) this.#changed.add(id);",
    replace: "",
    why: "Statements that arrive in the mesh document are applied.",
    invariant: "trust",
    hunt: { peers: 6, minutes: 4, scenario: "trust" },
  },
  {
    name: "enrolment-token-once-too-often",
    file: `${folder}/enrolment/member/join-tokens.ts`,
    find: 'return used >= token.uses ? "used-up" : "valid";',
    replace: 'return used > token.uses ? "used-up" : "valid";',
    why: "A join token admits no more nodes than it has uses.",
    invariant: "join tokens",
    hunt: { peers: 2, strangers: 14, minutes: 2, scenario: "trust", faultsPerPeerMinute: 0 },
  },
];
