import { MESH_HOST_NAME } from "@pi-controller/schema";
import type { CertificateFacts } from "../certificates/read-certificate.ts";
import type { StatementOf } from "../statements/statements.ts";

/**
 * Whether the answer to a request is one of the bad certificates that 0.1.0 issued: one that is not yet valid because the
 * issuer's clock was ahead, or one that lacks the mesh's shared host name.
 */
export function isWrongAnswer(
  request: StatementOf<"certificate-request">,
  authority: CertificateFacts,
  nowMs: number,
): boolean {
  const lacksHostName =
    request.dnsNames.includes(MESH_HOST_NAME) && !authority.names.dnsNames.includes(MESH_HOST_NAME);
  return authority.notBeforeMs > nowMs || lacksHostName;
}
