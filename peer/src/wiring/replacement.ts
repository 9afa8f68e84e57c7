// The replacement of nodes. What it moves is declared by the features, as backup parts and handovers.
import { readClaims } from "@pi-controller/access";
import { revokeNode } from "@pi-controller/access/contract";
import { manifests } from "@pi-controller/catalog/manifests";
import { sealedCopiesCollection, sealedCopySchema } from "@pi-controller/feature/secrets";
import { type ReplacementFeature, type ReplacementPorts, replacementFeature } from "@pi-controller/nodes";
import { REPLACE_NODES } from "@pi-controller/nodes/contract";
import { type Implementation, implement } from "@pi-controller/procedures";
import { listSignatures, renewSignatures } from "@pi-controller/signatures/contract";
import type { ContextFactory, Member } from "../member/feature-context.ts";

export function createReplacement(
  member: Member,
  context: ContextFactory,
  features: ReplacementPorts["features"],
): ReplacementFeature {
  const { gateway, security } = member;
  const calls = gateway.callsFor("replacement");
  return replacementFeature(context(manifests.roster), {
    features,
    auditedCalls: calls,
    sealedCopies: sealedCopiesOf(member),
    signatureList: signatureListOf(calls),
    revoke: (request, call) => calls.call(revokeNode, request, call),
    certify: (password, call) =>
      security.withAuthority(password, call, (key) => security.signCertificates(key)),
  });
}

function sealedCopiesOf({ documents, security }: Member): ReplacementPorts["sealedCopies"] {
  return {
    copiesAt: (node) => documents.node(node).collection(sealedCopiesCollection).all(),
    async open(copies, password, call) {
      const { openWithAuthority } = await import("@pi-controller/backups/opening-secrets");
      const valid = copies.flatMap((copy) => sealedCopySchema.safeParse(copy).data ?? []);
      return security.withAuthority(password, call, (key) => openWithAuthority(valid, key));
    },
  };
}

function signatureListOf(calls: ReplacementPorts["auditedCalls"]): ReplacementPorts["signatureList"] {
  // The gateway refuses a scoped token any change that names no right. Each record's own rights are checked in addition.
  const scopedRenewal = { ...renewSignatures, right: REPLACE_NODES };
  return {
    originOf: readClaims,
    idOf: async (source, record) =>
      (await import("@pi-controller/signatures/list")).signedRecordId(source, record),
    list: async (call) => (await calls.call(listSignatures, {}, call)).items,
    renew: async (id, call) => (await calls.call(scopedRenewal, { ids: [id] }, call)).failed[0]?.reason,
  };
}

/** Makes `nodes.revoke` keep the node's settings, so that it can still be replaced afterwards. */
export function savingRevokedNodes(
  procedures: readonly Implementation[],
  { aroundRevocation }: ReplacementFeature,
): readonly Implementation[] {
  return procedures.map((each) =>
    each.definition.name === revokeNode.name
      ? implement(revokeNode, async (input, call) => {
          await aroundRevocation(input.id, call, () => each.run(input, call));
        })
      : each,
  );
}
