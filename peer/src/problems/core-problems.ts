import type { MeshContext } from "@pi-controller/feature";
import { OLD_CARD_NOTICE, oldCardNotices } from "@pi-controller/feature/old-card";
import type { ProblemSource } from "@pi-controller/feature/problems";
import type { Member } from "../member/feature-context.ts";
import { accessIncidentOf, pendingNodeProblems } from "./access-problems.ts";
import { nodeCertificateProblem, rootProblems } from "./certificate-problems.ts";
import { memberProblems } from "./member-problems.ts";

/** What is wrong with a member's documents, card, certificates and enrolment. */
export function coreProblems(
  { documents, security }: Pick<Member, "documents" | "security">,
  { nodes, timeZone }: Pick<MeshContext, "nodes" | "timeZone">,
): ProblemSource {
  return {
    current: () =>
      memberProblems(nodes, {
        forkedPeers: documents.forkedPeers,
        unknownTo: security.unknownTo(),
        oldCardFoundAt: documents.own.collection(oldCardNotices).get(OLD_CARD_NOTICE)?.foundAt,
      }),
    async onRequest() {
      const need = security.certificateNeed();
      return [
        ...(need === undefined ? [] : [nodeCertificateProblem(nodes.nameOf(nodes.self), need)]),
        ...rootProblems(await security.useCases.certificates.rootStatus(), timeZone()),
        ...pendingNodeProblems(security.enrolment.pending()),
      ];
    },
    incidentOf: accessIncidentOf,
  };
}
