// The problems of the certificates that the mesh issues. The event `security.certificate.needed` sends their alerts.
import type { Problem } from "@pi-controller/feature/problems";
import { zonedTimeText } from "@pi-controller/runtime";
import type { CertificateNeed, RootStatus } from "@pi-controller/schema";

const ROOT_KEY = "root certificate";
const WAITING_KEY = "waiting certificates";
const COMMON = {
  page: "security/certificates",
  right: { verb: "update", resource: "certificates" },
} as const;
const OF_ROOT = {
  ...COMMON,
  key: ROOT_KEY,
  manual: "guides/names#replace-the-root-certificate",
  isMeshWide: true,
};

interface RootState extends Pick<RootStatus, "advice" | "nodesToCertify" | "notAfter"> {
  readonly replacement: { readonly endsAt: string; readonly isFinished: boolean } | null;
}

/** Advises admins to certify nodes, to replace the root certificate, or to finish doing so. */
export function rootProblems(root: RootState, timeZone: string | undefined): Problem[] {
  const { advice, nodesToCertify = [], notAfter, replacement } = root;
  const problems: Problem[] = [];
  if (replacement?.isFinished === false)
    problems.push(beingReplaced(zonedTimeText(replacement.endsAt, timeZone)));
  else if (advice === "unconstrained")
    problems.push(needsReplacing("Its key could imitate any website to the devices that trust it."));
  else if (advice === "expires-soon")
    problems.push(needsReplacing(`It is only valid until ${zonedTimeText(notAfter, timeZone)}.`));
  if (nodesToCertify.length > 0) problems.push(waitingForPassword(nodesToCertify));
  return problems;
}

function beingReplaced(deadline: string): Problem {
  const remedy = `Install the new one on your devices before ${deadline}.`;
  return { ...OF_ROOT, severity: "info", title: "The root certificate is being replaced", remedy };
}

function needsReplacing(text: string): Problem {
  const remedy = "Replace it under Security, Certificates, and install the new one on your devices.";
  return { ...OF_ROOT, severity: "warning", title: "Replace the root certificate", text, remedy };
}

function waitingForPassword(nodeNames: readonly string[]): Problem {
  return {
    ...COMMON,
    key: WAITING_KEY,
    severity: "info",
    title: "Certificates need your password",
    text: `Waiting: ${nodeNames.join(", ")}.`,
    remedy: "Certify them under Security, Certificates, or with: pictl security certificates certify",
    isMeshWide: true,
  };
}

export function nodeCertificateProblem(nodeName: string, { detail, fix, kind }: CertificateNeed): Problem {
  return {
    ...COMMON,
    key: "certificate",
    severity: "warning",
    title: `${nodeName} needs a new certificate`,
    text: detail,
    remedy: fix,
    manual: "guides/names#if-the-warning-comes-back",
    causes: [kind === "root" ? ROOT_KEY : WAITING_KEY],
  };
}
