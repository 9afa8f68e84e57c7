import type { DoctorFinding } from "@pi-controller/feature/doctor";
import { zonedTimeText } from "@pi-controller/runtime";
import type { CertificateNeed, OwnCertificateView } from "@pi-controller/schema";
import type { Check } from "../contract/index.ts";
import { checkOf, failed, ok, warning } from "./finding.ts";

const RENEW = "Renew it, and check the program that should have done so. The peer needs no restart.";

export const MESH_CERTIFICATE_CHECK = "Certificate";

/** Checks the certificate that a node has from its mesh. */
export function checkMeshCertificate(need: CertificateNeed | undefined): Check {
  return checkOf(
    MESH_CERTIFICATE_CHECK,
    need === undefined ? ok("The mesh has certified this node.") : warning(need.detail, need.fix),
    need?.kind === "address"
      ? "troubleshooting#after-a-new-router"
      : "guides/names#if-the-warning-comes-back",
  );
}

/** One check for each of a node's own certificates. They are numbered as in `tls-cert`, because reports must not name hosts. */
export function checkOwnCertificates(certificates: readonly OwnCertificateView[]): Check[] {
  return certificates.map((certificate, index) =>
    checkOf(
      certificates.length === 1 ? "Own certificate" : `Own certificate ${index + 1}`,
      findingOf(certificate),
      "guides/own-certificate#when-something-is-wrong",
    ),
  );
}

function findingOf({ problem, served, state }: OwnCertificateView): DoctorFinding {
  if (served === null) {
    return failed(
      problem?.message ?? "Reading its files takes too long.",
      problem?.fix ?? "Check their disk.",
    );
  }
  const expiry = zonedTimeText(served.notAfter, "UTC");
  if (problem !== null) {
    const detail = `${problem.message} The previous certificate is still in use, and is valid until ${expiry}.`;
    return (state === "expired" ? failed : warning)(detail, problem.fix);
  }
  if (state === "expired") return failed(`It expired on ${expiry}.`, RENEW);
  if (state === "expiring") return warning(`It expires on ${expiry}.`, RENEW);
  if (state === "valid") return ok(`It is valid until ${expiry}.`);
  return warning(
    `It is not valid before ${zonedTimeText(served.notBefore, "UTC")}.`,
    "Check this node's clock.",
  );
}
