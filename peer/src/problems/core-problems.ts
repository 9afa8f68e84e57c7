import type { MeshContext } from "@pi-controller/feature";
import { OLD_CARD_NOTICE, oldCardNotices } from "@pi-controller/feature/old-card";
import type { Problem, ProblemSource } from "@pi-controller/feature/problems";
import type { MeshEvent } from "@pi-controller/schema";
import type { Member } from "../member/feature-context.ts";
import { crowdingProblem } from "./document-room.ts";
import { memberProblems } from "./member-problems.ts";

/** The problems of a member's documents, card, certificates and enrolment. */
export function coreProblems(
  { documents, security }: Pick<Member, "documents" | "security">,
  { nodes, timeZone }: Pick<MeshContext, "nodes" | "timeZone">,
): ProblemSource {
  return {
    current() {
      const crowding = documents.crowding();
      const problems = memberProblems(nodes, {
        forkedPeers: documents.forkedPeers,
        unknownTo: security.unknownTo(),
        oldCardFoundAt: documents.own.collection(oldCardNotices).get(OLD_CARD_NOTICE)?.foundAt,
      });
      return crowding === undefined ? problems : [...problems, crowdingProblem(crowding)];
    },
    async onRequest() {
      const { credentialProblem, pendingNodeProblems } = await import("./access-problems.ts");
      const { nodeCertificateProblem, rootProblems } = await import("./certificate-problems.ts");
      const need = security.certificateNeed();
      return [
        ...(need === undefined ? [] : [nodeCertificateProblem(nodes.nameOf(nodes.self), need)]),
        ...rootProblems(await security.useCases.certificates.rootStatus(), timeZone()),
        ...security.expiryWarnings.unresolved().map((warning) => credentialProblem(warning, timeZone())),
        ...pendingNodeProblems(security.enrolment.pending()),
      ];
    },
    incidentOf: accessIncidentOf,
  };
}

/** Picks the security events that an admin has to act on. Wrong passwords are left out, since any stranger can cause them. */
export function accessIncidentOf({ data, type }: Pick<MeshEvent, "data" | "type">): Problem | undefined {
  const field = (name: string): string => String(data[name]);
  const right = { verb: "update", resource: "users" } as const;
  switch (type) {
    case "security.join-token.overused":
      return {
        right,
        key: `join token ${field("joinToken")}`,
        severity: "warning",
        title: "A join token admitted too many nodes",
        remedy: "Review the list of nodes, and revoke those that you do not know.",
        page: "nodes",
      };
    case "security.second-factor.locked":
      return {
        right,
        key: `wrong codes ${field("userName")}`,
        severity: "critical",
        title: `Repeated wrong codes for ${field("userName")}`,
        text: `They came from ${field("address")}, with the right password.`,
        remedy: "If that was somebody else, change the password now.",
        page: "security",
      };
    default:
      return undefined;
  }
}
