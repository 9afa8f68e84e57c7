import type { CallContext } from "@pi-controller/procedures";
import { labelMatcher } from "@pi-controller/roster";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { withAdoptedFiles } from "../adoption/request.ts";
import { policyInEffect } from "../backup/place.ts";
import { choosePolicy, plannedBackupRemarks } from "../backup/policy.ts";
import { type Bundle, hasSameFiles } from "../bundle.ts";
import type { AppsComponents } from "../components.ts";
import type { AppPlan, AppRequest, NodePlan } from "../contract/index.ts";
import { composeFilesAmong, findReferences } from "../files/index.ts";
import { withDataChecks } from "../mounts/plan-checks.ts";
import { checkDomainCertificate } from "../names/domain-certificate.ts";
import { hostRefusals, urlsOf } from "../names/hosts.ts";
import { checkReadiness, planHere } from "../node-procedures.ts";
import { type Candidates, collectOffers, findCandidates, findMistakes, refusedPlan } from "../plan/index.ts";
import type { NamesPort } from "../ports.ts";
import type { AppRecord } from "../records.ts";
import { bundleFor, findRevision, type RunningRevision } from "./revisions.ts";
import { remarksOnKept, variableRemarks } from "./variables.ts";

type Offer = z.infer<typeof planHere.output>;

const NO_EFFECT =
  "No service changes. A variable reaches a service only through env_file, or if the Compose file refers to it.";
const WEB_ADVICE = "To name one, add: --web SERVICE:PORT";

/** A plan, and what is needed to carry it out. It contains secrets. */
export interface Planned {
  readonly view: AppPlan;
  readonly bundle: Bundle;
  readonly domain: string | null;
  readonly candidates: Candidates;
  readonly running: RunningRevision | undefined;
}

/** Chooses an app's nodes, and asks each what deploying it would do. */
export class AppPlanner {
  readonly #components: AppsComponents;
  readonly #names: NamesPort;

  constructor(components: AppsComponents, names: NamesPort) {
    this.#components = components;
    this.#names = names;
  }

  /** @throws MeshError INVALID_ARGUMENT; NOT_FOUND; FAILED_PRECONDITION if no node can be asked */
  async plan(
    request: AppRequest & { readonly saveData?: boolean | undefined },
    call: CallContext,
  ): Promise<Planned> {
    const { now, registry } = this.#components;
    const { adopt, name } = request;
    if (request.domain) checkDomainCertificate(request.domain, now());
    const known = registry.get(name);
    const record = known && registry.withGuests(known);
    const candidates = this.#candidatesFor(request, record);
    const running = record && (await findRevision(this.#components, record, call));
    const overwrite = request.overwrite === true || record?.state === "deleted";
    const complete = await withAdoptedFiles(this.#components, request, call);
    const bundle = bundleFor({ ...complete, overwrite }, running?.bundle);
    const keptWeb = record?.isNameless === true ? null : (running?.revision.web ?? undefined);
    const isSaved =
      request.saveData !== false && running !== undefined && !hasSameFiles(bundle, running.bundle);
    const ask = async (node: NodeId, web: Offer["web"] | undefined): Promise<Offer> => {
      const offer = await askForPlan(this.#components, { node, name, bundle, web, adopt }, call);
      return { ...offer, plan: withDataChecks(offer.plan, { bundle, isSaved, choices: request.mounts }) };
    };
    const offers = await offersFor(request.web, keptWeb, (web) =>
      collectOffers(candidates, (node) => ask(node, web)),
    );
    const plans = offers.map(({ plan }) => plan);
    const [first] = offers;
    const fits = first !== undefined && plans.every((plan) => plan.refusals.length === 0);
    const web = first?.web ?? null;
    const domain =
      request.domain === undefined ? (running?.revision.domain ?? null) : (request.domain?.host ?? null);
    const named = { name, state: "running", revision: { web, domain } } as const;
    const hasNoPort = fits && web === null;
    const refusals = [
      ...hostRefusals(named, registry.all(), await this.#takenNames()),
      ...(hasNoPort && request.domain
        ? [`The app has no web port to serve at ${domain}. ${WEB_ADVICE}`]
        : []),
    ].map((message) => ({ cause: "name" as const, message }));
    const isGuessed = request.web === undefined && keptWeb === undefined;
    const isAccepted = fits && refusals.length === 0;
    const appNodes = plans.map(({ node }) => node);
    const current = record && policyInEffect(this.#components, record);
    const choice = { requested: request.backup, current, appNodes };
    const backup = isAccepted ? await choosePolicy(this.#components, choice, call) : null;
    const isUnchanged = plans.every(({ services }) => services.every(({ change }) => change === "keep"));
    const view: AppPlan = {
      name,
      isAccepted,
      nodes: plans.map((plan) => ({
        ...plan,
        refusals: [...refusals, ...plan.refusals, ...unseenErrors(plan, bundle)],
      })),
      web,
      urls: urlsOf(named, first?.proxyPort ?? null),
      backup,
      needsPassword: web !== null && bundle.authority === null,
      remarks: [
        ...candidates.remarks,
        ...(running ? variableRemarks(running.bundle, bundle) : []),
        ...(request.files ? remarksOnKept(request.files, bundle) : []),
        ...(isAccepted && isUnchanged && request.variables ? [NO_EFFECT] : []),
        ...(hasNoPort && isGuessed
          ? [`No port looks like a website, so the app gets no name. ${WEB_ADVICE}`]
          : []),
        ...(isAccepted ? await plannedBackupRemarks(this.#components, backup, plans, call) : []),
      ],
    };
    return { view, bundle, domain, candidates, running };
  }

  /** The names of nodes, and the hosts of apps in clusters. */
  async #takenNames(): Promise<Pick<NamesPort, "refusalOf">> {
    const deployments = await this.#components.ports.clusters.hosts();
    return {
      refusalOf: (host) =>
        deployments.has(host)
          ? `Deployment ${deployments.get(host)} already has ${host}`
          : this.#names.refusalOf(host),
    };
  }

  #candidatesFor(request: AppRequest, record: AppRecord | undefined): Candidates {
    const { nodes, roster } = this.#components;
    const members = roster
      .all()
      .filter(({ id }) => nodes.all().includes(id))
      .map((node) => {
        const { memoryTotalBytes = 0, memoryUsedBytes = 0 } = node.metrics.value ?? {};
        const freeMemoryBytes = memoryTotalBytes - memoryUsedBytes;
        return { ...node, isAlive: nodes.isAlive(node.id), freeMemoryBytes };
      });
    return findCandidates(request, record, members, (labels) => labelMatcher(labels, "labels"));
  }
}

/** A node that cannot run apps has not read the files. Their user should not find a typing error only after setting it up. */
function unseenErrors(
  { refusals, services }: NodePlan,
  { composeFiles, files }: Bundle,
): NodePlan["refusals"] {
  const isUnread =
    services.length === 0 && refusals.length > 0 && refusals.every(({ cause }) => cause === "node");
  return isUnread ? findMistakes(composeFilesAmong(files, findReferences(composeFiles, files))) : [];
}

/** @param kept where the app's name has led so far. It is guessed again only if new files no longer have that service */
async function offersFor(
  requested: Offer["web"] | undefined,
  kept: Offer["web"] | undefined,
  ask: (web: Offer["web"] | undefined) => Promise<readonly Offer[]>,
): Promise<readonly Offer[]> {
  if (requested !== undefined || kept === undefined) return ask(requested);
  const offers = await ask(kept);
  const isGone = offers.some(({ plan }) =>
    plan.services.some((service) => service.name === kept?.service && service.change === "remove"),
  );
  return isGone ? ask(undefined) : offers;
}

/** A node that cannot be asked refuses in its plan. So does one that cannot run apps, which is sent no files. */
export async function askForPlan(
  { calls }: Pick<AppsComponents, "calls">,
  { bundle, ...request }: Omit<z.infer<typeof planHere.input>, keyof Bundle> & { readonly bundle: Bundle },
  call: CallContext,
): Promise<Offer> {
  const { composeFiles, files, profiles } = bundle;
  const { node } = request;
  try {
    const { problem } = await calls.call(checkReadiness, { node }, call);
    if (problem !== null) throw new MeshError("FAILED_PRECONDITION", problem);
    const offer = await calls.call(planHere, { ...request, composeFiles, profiles, files }, call);
    return { ...offer, plan: { ...offer.plan, node } };
  } catch (error) {
    if (!(error instanceof MeshError) || error.code === "PERMISSION_DENIED") throw error;
    return { plan: refusedPlan(node, error.message), web: null, proxyPort: null };
  }
}
