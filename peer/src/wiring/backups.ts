// Backups of the mesh and of its clusters.
import { logOutToken } from "@pi-controller/access/contract";
import {
  type BackupsFeature,
  type BackupsPorts,
  backupsFeature,
  restorationCollection,
  type UnattendedRestore,
} from "@pi-controller/backups";
import { manifests } from "@pi-controller/catalog/manifests";
import { k3sActions } from "@pi-controller/clusters/root";
import type { Feature } from "@pi-controller/feature";
import { RecordLoader } from "@pi-controller/feature/lazy-service";
import { PeerTrial } from "../backup-trial/peer-trial.ts";
import type { ContextFactory, Member } from "../member/feature-context.ts";
import { productVersion } from "../version.ts";

export function createBackups(
  member: Member,
  context: ContextFactory,
  ports: Pick<
    BackupsPorts,
    "clusterToBackUp" | "confirmLabels" | "isNameSigned" | "makeWayFor" | "parts" | "pins" | "signedRecords"
  >,
): BackupsFeature {
  const { component, documents, security, signer, trust } = member;
  const backups = context(manifests.backups);
  return backupsFeature(
    backups,
    {
      ...ports,
      trust,
      signer,
      k3s: member.host.rootClient(k3sActions),
      meshSync: documents,
      keptCopy: member.keptCopy,
      succession: member.succession,
      unattended: unattendedRestore(member),
      auditedCalls: member.gateway.callsFor("restore"),
      withAuthority: (password, call, use) => security.withAuthority(password, call, use),
      recoverAdmin: security.recoverAdmin,
      trial: new PeerTrial(component("backups"), { directory: backups.paths.trial }),
    },
    { version: productVersion(), runtimeDirectory: member.env["RUNTIME_DIRECTORY"] },
  );
}

/** Looks out for the nodes of the mesh that this one was restored from. Other meshes never load it. */
export function createFormerMesh({ component, documents, multicast }: Member): Feature {
  if (multicast === undefined) return {};
  const { clock, logger } = component("discovery");
  const published = () => documents.mesh.collection(restorationCollection);
  const watch = new RecordLoader(
    "former mesh watch",
    { logger, published, isStored: () => false },
    async () => {
      const { formerMeshWatch } = await import("../problems/former-mesh.ts");
      return formerMeshWatch({ clock, mdns: multicast, mesh: documents.mesh });
    },
  );
  return { services: [watch], problems: { current: () => watch.loaded?.problems() ?? [] } };
}

function unattendedRestore({
  component,
  gateway,
  restoreSecrets,
  security,
  started,
  trust,
}: Member): UnattendedRestore {
  return {
    takeSecrets() {
      const { current } = restoreSecrets;
      restoreSecrets.current = undefined;
      return current;
    },
    async logIn(token) {
      await started;
      const { callerOfToken } = await import("../member/token-calls.ts");
      const purpose = { userAgent: "restore", correlationId: "restore" };
      const caller = await callerOfToken({ ...component("backups"), gateway, trust }, token, purpose);
      const calls = gateway.callsFor("restore");
      const context = gateway.contextOf(caller);
      return {
        context,
        logOut: () => calls.call(logOutToken, {}, context),
        calls: {
          call(definition, input, call) {
            // Opening the backup counts as the second factor: the kit could reset it, and the password unseals its secret there.
            if (caller.principal !== undefined) security.useCases.gate.noteCode(caller.principal);
            return calls.call(definition, input, call);
          },
        },
      };
    },
  };
}
