import { createHash } from "node:crypto";
import { MeshError } from "@pi-controller/schema";
import type { CertificateFacts } from "@pi-controller/trust";
import type { InstallationPage } from "./contract/index.ts";

/**
 * The URL and pinned public key with which a new machine authenticates this node, before it knows the mesh.
 *
 * @param urls this node's API, one for each IP address
 * @throws MeshError FAILED_PRECONDITION when no other machine can reach this node
 */
export function installationPage(
  urls: readonly string[],
  { parsed }: Pick<CertificateFacts, "parsed">,
): InstallationPage {
  // Plain HTTP is served on loopback only.
  const others = urls.filter((each) => each.startsWith("https:"));
  // Prefer IPv4: every machine has it, and its addresses are shorter to type.
  const url = others.find((each) => !each.includes("[")) ?? others[0];
  if (url === undefined) {
    throw new MeshError("FAILED_PRECONDITION", "No other machine can reach this node: use another one");
  }
  const key = parsed.publicKey.export({ type: "spki", format: "der" });
  return { url, publicKey: `sha256//${createHash("sha256").update(key).digest("base64")}` };
}
