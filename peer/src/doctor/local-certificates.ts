import { type Check, listOwnCertificates } from "@pi-controller/machine/contract";
import { checkOwnCertificates } from "@pi-controller/machine/doctor";
import { errorMessage, silentLogger, systemClock } from "@pi-controller/runtime";
import type { NodeId, OwnCertificateView, SessionStatus } from "@pi-controller/schema";
import { OwnCertificates } from "@pi-controller/trust/own-certificates";
import type { Config } from "../config/config.ts";
import { askLocalPeer } from "./ask-local-peer.ts";

/**
 * Checks this machine's own certificates. A running member is asked, because its user and its sandbox may not be able to read
 * what this process can.
 */
export async function checkLocalCertificates(
  config: Config,
  session: SessionStatus | undefined,
): Promise<readonly Check[]> {
  if (config.tlsCert.length === 0) return [];
  try {
    return checkOwnCertificates(
      await (session?.state === "member" ? askPeer(session.node) : readDirectly(config)),
    );
  } catch (error) {
    return [{ name: "Own certificate", status: "skipped", detail: errorMessage(error) }];
  }
}

async function askPeer(node: NodeId): Promise<OwnCertificateView[]> {
  const answer = await askLocalPeer({
    path: `/api/v2/nodes/${node}/certificates`,
    unreachable: (reason) => `Could not ask the running peer (${reason}). Use sudo, or: pictl doctor NODE`,
  });
  return listOwnCertificates.output.parse(answer).items;
}

async function readDirectly({ tlsCert, tlsKey }: Config): Promise<OwnCertificateView[]> {
  const components = { clock: systemClock(), logger: silentLogger };
  const certificates = new OwnCertificates(components, { certFiles: tlsCert, keyFiles: tlsKey });
  await certificates.start();
  await certificates.stop();
  return certificates.list();
}
