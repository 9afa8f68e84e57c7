// Up to 0.4.0, a node's CA repeated its addresses as alternative names, so BoringSSL rejects it; see `withoutAddresses`.
// Only the root's key can change that. Other clients accept such a CA, so nobody is asked for a password: the repair waits for the next one.
import type { NodeId } from "@pi-controller/schema";
import { normalNames } from "../certificates/certificate-names.ts";
import { nodeAuthorityTemplate } from "../certificates/profiles.ts";
import { readCertificate } from "../certificates/read-certificate.ts";
import type { Issuer } from "../certificates/x509-builder.ts";
import type { AuthorityKey } from "../keys.ts";
import type { Envelope, StatementOf } from "../statements/statements.ts";
import type { Trust } from "../statements/trust.ts";

interface Components {
  readonly trust: Pick<Trust, "view" | "sign" | "publish">;
  readonly nodeName: (node: NodeId) => string | undefined;
}

type Root = Issuer & { readonly notAfterMs: number };

/** The DER of the alternative name 127.0.0.1, which all those CAs have. As a constraint, it has another length. */
const LISTED_LOOPBACK = Buffer.from("87047f000001", "hex");

/** Searches the bytes, because parsing the certificates of a thousand nodes takes a Pi a second. */
export function listsAddresses({ certificate }: StatementOf<"certificate">): boolean {
  return Buffer.from(certificate.replaceAll(/-----[^-]+-----/g, ""), "base64").includes(LISTED_LOOPBACK);
}

/**
 * Certifies each CA again, for exactly the key, names and addresses that it has.
 *
 * @throws MeshError like `Trust.publish`
 */
export async function reissueAuthorities(
  { nodeName, trust }: Components,
  answers: readonly StatementOf<"certificate">[],
  { authority, roots }: { readonly authority: AuthorityKey; readonly roots: readonly [Root, ...Root[]] },
): Promise<void> {
  const { buildCertificate } = await import("../certificates/x509-builder.ts");
  const { nodeExclusions } = await import("../certificates/exclusions.ts");
  const [root, nextRoot] = roots;
  const envelopes: Envelope[] = [];
  for (const { certificate: pem, node, requestVersion } of answers) {
    const stored = readCertificate(pem);
    const names = normalNames(stored.names);
    const excluded = nodeExclusions(names, trust.view.members.size);
    const subject = { name: nodeName(node) ?? node, key: stored.parsed.publicKey, names, excluded };
    const issue = (issuer: Root) => buildCertificate(nodeAuthorityTemplate(subject, issuer), issuer);
    const certificates = {
      certificate: await issue(root),
      ...(nextRoot && { nextCertificate: await issue(nextRoot) }),
    };
    envelopes.push(trust.sign({ kind: "certificate", node, requestVersion, ...certificates }, [authority]));
  }
  await trust.publish(envelopes);
}
