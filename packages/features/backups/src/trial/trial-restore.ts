// Loaded only in the temporary peer of a trial restore.
import type { FeatureContext } from "@pi-controller/feature";
import { savedNodeSchema } from "@pi-controller/feature/backup";
import { outlastingRequest } from "@pi-controller/feature/recovery";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { LostNodes } from "../lost-nodes.ts";
import type { manifest } from "../manifest.ts";
import type { RestoreFinisherComponents } from "../pending-restore.ts";
import type { TrialOutcome, UnattendedRestore } from "../ports.ts";
import { type RestoreContent, restoreContentFormat } from "../restoring/content.ts";
import { type TryPartsComponents, tryParts } from "./try-parts.ts";
import { verdictOf } from "./verdict.ts";

interface Components
  extends Pick<FeatureContext<typeof manifest>, "nodes" | "roster" | "state">,
    Omit<TryPartsComponents, "waitingParts"> {
  readonly lostNodes: Pick<LostNodes, "all" | "partsOf">;
  readonly unattended: UnattendedRestore;
}

/** Takes the place of `MeshRestore`, which would wait for an admin to choose a machine for each saved node. */
export async function trialRestore(
  components: Components,
  report: (outcome: TrialOutcome) => void,
): ReturnType<RestoreFinisherComponents["signedRestore"]> {
  const content = await components.state.open("restoreContent", restoreContentFormat).read();
  return {
    savedParts: () => content?.layers[0]?.parts,
    plan: async () => {},
    resume: () =>
      void outcomeOf(components, content).then(report, (error: unknown) =>
        report(verdictOf([{ part: "restore", problem: errorMessage(error) }])),
      ),
  };
}

async function outcomeOf(components: Components, content: RestoreContent | undefined): Promise<TrialOutcome> {
  const { lostNodes, nodes, roster, unattended } = components;
  const layer = content?.layers[0];
  if (layer === undefined || content?.token === undefined)
    throw new MeshError("INTERNAL", "The founding of the mesh has left no data to restore");
  const { calls, context } = await unattended.logIn(content.token);
  // Machines that were added by their address are back in the roster, and not lost.
  const machines = (savedNodeSchema.array().safeParse(layer.parts["machines"]).data ?? []).filter(({ id }) =>
    roster.all().some((node) => node.id === id),
  );
  const lost = lostNodes.all();
  const files = await Promise.all(lost.map((each) => lostNodes.partsOf(each)));
  const waitingParts = () => ({
    machines: [...savedNodeSchema.array().parse(lost), ...machines],
    reservations: files.flatMap(({ reservations }) => reservations),
  });
  const findings = await tryParts({ ...components, waitingParts }, layer.parts, {
    ...unattended.takeSecrets(),
    calls,
    context: outlastingRequest(context),
    origin: layer.origin,
    secrets: layer.secrets,
    suspended: layer.suspended,
    successorOf: () => nodes.self,
    occasion: "restore",
    isTrial: true,
    mustBeWhole: true,
  });
  return verdictOf(
    findings,
    lost.map(({ name }) => name),
  );
}
