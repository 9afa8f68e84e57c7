// The features that decide which users and nodes belong to the mesh.
import {
  AccessHistory,
  conflictNoteSchema,
  historyProcedures,
  lostSecretsWatch,
  mayHaveConflicts,
  securityProcedures,
  usersBackupPart,
} from "@pi-controller/access";
import { leaveMesh, revokeNode } from "@pi-controller/access/contract";
import type { AppsFeature } from "@pi-controller/apps";
import { manifests } from "@pi-controller/catalog/manifests";
import { clusterMembership } from "@pi-controller/clusters";
import { defineCollection } from "@pi-controller/document/definitions";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import { RecordLoader } from "@pi-controller/feature/lazy-service";
import { identityFeature } from "@pi-controller/identity";
import type { NodeNames, ReplacementFeature } from "@pi-controller/nodes";
import type { PinsFeature } from "@pi-controller/pins";
import type { Implementation } from "@pi-controller/procedures";
import { provisioningFeature } from "@pi-controller/provisioning";
import { backgroundService } from "@pi-controller/runtime";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import { signaturesFeature } from "@pi-controller/signatures";
import { trustIntroduction } from "@pi-controller/trust";
import * as z from "zod";
import { type ContextFactory, endGrants, type Member } from "../member/feature-context.ts";
import { signatureWatch } from "../member/signature-watch.ts";
import { createReplacement, savingRevokedNodes } from "./replacement.ts";

const conflictNotes = defineCollection({
  name: "user-conflicts",
  backup: { omitted: "log" },
  schema: conflictNoteSchema,
});

const formerDevices = defineCollection({
  name: "former-devices",
  backup: { omitted: "transient" },
  schema: z.object({ node: nodeIdSchema, devices: z.array(z.object({ id: z.string(), name: z.string() })) }),
});

interface SecurityNeeds {
  readonly apps: AppsFeature;
  readonly names: NodeNames;
  readonly pins: PinsFeature;
  /** Called only after the member is assembled. */
  readonly features: () => readonly Feature[];
}

export interface SecurityFeatures {
  readonly identity: ReturnType<typeof identityFeature>;
  readonly provisioning: ReturnType<typeof provisioningFeature>;
  readonly replacement: ReplacementFeature;
  readonly security: Feature;
  readonly signatures: Feature;
}

export function createSecurityFeatures(
  member: Member,
  context: ContextFactory,
  { apps, features, names, pins }: SecurityNeeds,
): SecurityFeatures {
  const replacement = createReplacement(member, context, features);
  return {
    replacement,
    security: withOrphanedGrants(
      member,
      context,
      createSecurity(member, context(manifests.signatures), { apps, names, replacement }),
    ),
    identity: createIdentity(member, context, pins),
    provisioning: createProvisioning(member, context),
    signatures: createSignatures(member, context, features),
  };
}

function createSecurity(
  member: Member,
  { clock, logger, nodes, ownEdits }: Pick<FeatureContext, "clock" | "logger" | "nodes" | "ownEdits">,
  {
    apps,
    names,
    replacement,
  }: {
    readonly apps: AppsFeature;
    readonly names: NodeNames;
    readonly replacement: ReplacementFeature;
  },
): Feature {
  const procedures = securityProcedures({
    security: member.security.useCases,
    procedures: member.procedures,
    members: nodes,
    clock,
    inventory: () => member.api().inventory(),
    recertify: apps.recertify,
    nameNode: (node, chosen, call) =>
      names
        .confirm(node, chosen, call)
        .catch((error: unknown) =>
          logger.warn({ error, node }, "Could not sign a new node's name and labels"),
        ),
  });
  const history = new AccessHistory({ logger, ownEdits, trust: member.trust });
  return {
    procedures: [
      ...savingRevokedNodes(procedures, replacement),
      ...historyProcedures({ ...member, history }),
    ],
    storageServices: [history],
    deletions: async (requester) => history.deletedRoles(requester),
    backupParts: [usersBackupPart(member.trust)],
    ...createUserConflicts(member),
  };
}

/** Makes the procedures that remove a node note its devices first. */
function withOrphanedGrants(member: Member, context: ContextFactory, security: Feature): Feature {
  const own = context(manifests.roster);
  const { documents, logger, nodes } = own;
  const notes = () => documents.mesh.collection(formerDevices);
  const loader = new RecordLoader(
    "orphaned grants",
    { logger, published: notes, isStored: () => false },
    async () => {
      const { OrphanedGrants } = await import("../member/orphaned-grants.ts");
      return new OrphanedGrants({
        ...own,
        notes,
        endGrants: (name) => endGrants(member, manifests.devices, name),
      });
    },
  );
  // Nothing may prevent a revocation.
  const note = (node: NodeId) =>
    loader
      .load()
      .then((grants) => grants.noteDevicesOf(node))
      .catch((error: unknown) =>
        logger.warn({ node, error }, "Could not note the devices of a node that is being removed"),
      );
  const noting = (each: Implementation): Implementation => {
    const { name } = each.definition;
    if (name !== revokeNode.name && name !== leaveMesh.name) return each;
    return {
      ...each,
      async run(input, call) {
        await note(name === leaveMesh.name ? nodes.self : revokeNode.input.parse(input).id);
        return each.run(input, call);
      },
    };
  };
  const { procedures = [], services = [] } = security;
  return { ...security, procedures: procedures.map(noting), services: [...services, loader] };
}

function createUserConflicts(member: Member): Pick<Feature, "conflicts" | "services"> {
  const { documents, gateway, trust } = member;
  const { logger } = member.component("users");
  const notes = () => documents.mesh.collection(conflictNotes);
  // Created before the network starts, so that it knows what this node had before it met the others.
  const noteLostSecrets = lostSecretsWatch(trust);
  const check = () =>
    noteLostSecrets(notes()).catch((error: unknown) =>
      logger.warn({ error }, "Failed to list a lost edit of a user"),
    );
  const watch = backgroundService("user conflicts", (subscriptions) => {
    subscriptions.add(trust.observe(() => void check()));
    void check();
  });
  return {
    services: [watch],
    async conflicts() {
      if (!mayHaveConflicts(trust.view, notes())) return [];
      const { userConflicts } = await import("@pi-controller/access/user-conflicts");
      return userConflicts({ trust, notes: notes(), calls: gateway.callsFor("conflict") });
    },
  };
}

function createIdentity(
  member: Member,
  context: ContextFactory,
  pins: PinsFeature,
): ReturnType<typeof identityFeature> {
  return identityFeature(
    context(manifests.identity),
    {
      introduction: trustIntroduction({ trust: member.trust }),
      apiUrls: member.expectedApiUrls,
      suspendPins: pins.suspend,
      onSettled: member.onIdentitySettled,
    },
    member.node,
  );
}

function createProvisioning(member: Member, context: ContextFactory): ReturnType<typeof provisioningFeature> {
  const { security } = member;
  return provisioningFeature(context(manifests.provisioning), {
    clusters: clusterMembership(member.procedures),
    enrolment: security.enrolment,
    apiUrls: member.apiUrls,
    certificate: () => security.certificates.served().leaf,
  });
}

function createSignatures(
  { nodeKey, trust }: Member,
  context: ContextFactory,
  features: () => readonly Feature[],
): Feature {
  const own = context(manifests.signatures);
  const sources = () => features().flatMap(({ signedRecords = [] }) => signedRecords);
  const { noteExamined, ...feature } = signaturesFeature(own, { sources });
  const actsFor = (userId: string) => features().some((each) => each.actsFor?.(userId) === true);
  const watch = signatureWatch({ ...own, actsFor, nodeKey, sources, trust, onExamined: noteExamined });
  return { ...feature, services: [watch] };
}
