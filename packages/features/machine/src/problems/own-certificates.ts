import type { Finding } from "@pi-controller/feature/problems";
import { zonedTimeText } from "@pi-controller/runtime";
import type { OwnCertificateView } from "@pi-controller/schema";
import type { OwnNode } from "./own-node.ts";

const COMMON = { manual: "guides/own-certificate", alert: { topic: "nodes" } } as const;

/**
 * Judges one certificate of the setting `tls-cert`.
 *
 * @param timeZone the zone in which the expiry is written
 */
export function certificateFindings(
  node: OwnNode,
  certificate: OwnCertificateView,
  timeZone: string | undefined,
): Finding[] {
  return [fileFinding(node, certificate), ...expiryFindings(node, certificate, timeZone)];
}

function fileFinding({ name, warning }: OwnNode, { certFile, problem, served }: OwnCertificateView): Finding {
  const key = `certificate file ${certFile}`;
  if (problem === null && served === null) return { undecided: key };
  if (problem === null) return { key, recovery: `${name} has loaded the certificate ${certFile}` };
  return {
    ...warning,
    ...COMMON,
    key,
    title: `${name} cannot load the certificate ${certFile}`,
    text: problem.message,
    remedy: served === null ? problem.fix : `${problem.fix} The previous certificate is still in use.`,
  };
}

function expiryFindings(
  { name, warning }: OwnNode,
  { certFile, served, state }: OwnCertificateView,
  timeZone: string | undefined,
): Finding[] {
  const expiring = `certificate expiring ${certFile}`;
  const expired = `certificate expired ${certFile}`;
  const subject = `The certificate for ${served?.names[0] ?? certFile} on ${name}`;
  const until = served === null ? "" : `valid until ${zonedTimeText(served.notAfter, timeZone)}`;
  const common = { ...warning, ...COMMON, remedy: `Check the program that renews ${certFile}.` };
  switch (state) {
    case "valid":
      return [
        { key: expiring, recovery: `${subject} has been renewed`, text: `It is ${until}.` },
        { key: expired, recovery: `${subject} is valid again` },
      ];
    case "expiring":
      return [
        {
          ...common,
          key: expiring,
          title: `${subject} expires soon`,
          text: `It is ${until}.`,
          causes: [expired],
        },
        { undecided: expired },
      ];
    case "expired":
      return [
        { undecided: expiring },
        {
          ...common,
          key: expired,
          severity: "critical",
          title: `${subject} has expired`,
          text: `It was ${until}.`,
        },
      ];
    // A lost file or a clock that was set back is no renewal.
    case "not-loaded":
    case "not-yet-valid":
      return [{ undecided: expiring }, { undecided: expired }];
  }
}
