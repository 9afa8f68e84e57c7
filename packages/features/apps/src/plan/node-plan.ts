import { posix } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "@pi-controller/schema";
import type { AppFile, AppMount, NodePlan } from "../contract/index.ts";
import { largeFilesIn } from "../files/adopted-folder.ts";
import { composeFilesAmong, findReferences, isWithin, secretFilesOf } from "../files/index.ts";
import { mountRemarks } from "../mounts/checks.ts";
import { type ComposeConfig, type ComposeService, imageUsersOf, type Resolution } from "./compose-config.ts";
import { checkNames, checkSubnets, checkVolumeChanges } from "./docker-objects.ts";
import { checkEnvironment } from "./environment.ts";
import { type ComposeApp, type Finding, type Images, type NodeFacts, remark } from "./facts.ts";
import {
  checkFileKinds,
  checkReferences,
  checkServices,
  checkVariables,
  explainComposeError,
} from "./file-checks.ts";
import { checkImages } from "./images.ts";
import { createMask, type Mask } from "./masking.ts";
import { checkChangedUsers, checkDroppedData, checkMounts, mountsOf } from "./mounts.ts";
import { checkPorts, publishedPortsOf } from "./ports.ts";
import { checkDevices, checkDisk, checkMemory, devicePathsOf } from "./resources.ts";
import { rootGrantsOf } from "./root-grants.ts";
import { checkSentFiles } from "./sent-files.ts";
import { checkWeb, guessWeb, type Web } from "./web.ts";

export interface Revision {
  readonly composeFiles: readonly string[];
  readonly files: readonly AppFile[];
  readonly resolution: Resolution;
}

export interface PlanInput extends Revision {
  readonly name: string;
  /** The absolute path of the app's folder on the node. */
  readonly folder: string;
  readonly node: NodeFacts;
  readonly images: Images;
  /** The app's data, as the node has resolved it. */
  readonly mounts?: readonly AppMount[] | undefined;
  /** From checks that the caller has made. */
  readonly findings?: readonly Finding[] | undefined;
  /** Set for a move, a restore or catching up, where nobody could send other files. */
  readonly isDeployed?: boolean | undefined;
  /** What the node runs now. */
  readonly previous?: Revision | undefined;
  /** The user's choice; null for none, and undefined to guess. */
  readonly web?: Web | null | undefined;
}

type PlannedService = NodePlan["services"][number];

/** These keep a plan small enough to travel between peers. */
const MAX_FINDINGS = 20;
const MAX_LISTED_PORTS = 256;
const MAX_TEXT_LENGTH = 1_024;

/** What to look up before planning: images by name, and absolute paths on the node. Both may contain secrets. */
export function needsOf(app: ComposeApp): { images: string[]; paths: string[] } {
  const { services } = app.config;
  const paths = services.flatMap((service) => [
    ...devicePathsOf(service),
    ...mountsOf(app, service).flatMap(({ path }) => path ?? []),
  ]);
  return {
    images: [...new Set(imageUsersOf(app.config).flatMap(({ image }) => image ?? []))],
    paths: [...new Set(paths)],
  };
}

/** The plan of a node that cannot be asked, or cannot run apps. */
export function refusedPlan(node: NodeId, message: string): NodePlan {
  return { node, services: [], refusals: [{ cause: "node", message: shorten(message) }], remarks: [] };
}

/**
 * Compares what an app asks for with what a node has.
 *
 * @returns the plan, with secrets masked, and what the app's name leads to
 */
export function planOnNode(input: PlanInput): { plan: NodePlan; web: Web | null } {
  const { name, folder, node, images, files, resolution, previous } = input;
  const secretFiles = secretFilesOf(input.composeFiles, files);
  const oldSecretFiles = previous ? secretFilesOf(previous.composeFiles, previous.files) : [];
  const mask = createMask([...secretFiles, ...oldSecretFiles]);
  const show: Mask = (text) => shorten(mask(text));
  const references = findReferences(input.composeFiles, files);
  const composeFiles = composeFilesAmong(files, references);
  if (resolution.config === undefined) {
    // These often explain the error better than Compose does.
    const causes = [...checkFileKinds(composeFiles), ...checkReferences(references)];
    const findings = [
      ...causes,
      explainComposeError(resolution.error, folder, { composeFiles, secretFiles }),
    ];
    return { plan: { node: node.id, services: [], ...summarize(findings, show) }, web: null };
  }
  const { config } = resolution;
  const app = { name, folder, config };
  const before = previous?.resolution.config && { name, folder, config: previous.resolution.config };
  const web = input.web === undefined ? guessWeb(config, images) : input.web;
  // A mount does not matter if an override has replaced it, or its service's profile is off.
  const { paths } = needsOf(app);
  const mounted = references.filter(({ path }) =>
    paths.includes(posix.resolve(folder, path.replace(/^~/, "/root"))),
  );
  const findings = [
    ...checkServices(app, composeFiles),
    ...(input.findings ?? []),
    ...checkReferences(mounted),
    ...checkNames(app, node),
    ...checkImages(app, node, images),
    ...checkDevices(app, node),
    ...checkMemory(app, node),
    ...checkDisk(app, node, images),
    ...checkSubnets(app, node),
    ...(web === null ? [] : checkWeb(config, web)),
    ...(before === undefined
      ? []
      : [
          ...checkVolumeChanges(app, before, node),
          ...checkDroppedData(app, before),
          ...checkChangedUsers(app, before),
        ]),
    ...(before ? checkEnvironment(app, before, { next: secretFiles, old: oldSecretFiles }) : []),
    ...checkVariables(resolution.unsetVariables, composeFiles, secretFiles),
    ...checkMounts(app, node, [...files.map(({ path }) => path), ...largeFilesIn(files)]),
    ...(input.isDeployed === true ? [] : checkSentFiles(app, node, files, references)),
    ...mountRemarks(input.mounts ?? []).map(remark),
    ...checkPorts(app, node),
  ];
  const removed = before?.config.services.filter(
    (old) => !config.services.some((other) => other.name === old.name),
  );
  const services = [
    ...config.services.map((service) => describe(app, service, changeOf(app, service, input), show)),
    ...(before && removed ? removed.map((service) => describe(before, service, "remove", show)) : []),
  ];
  for (const { name: service, ports } of services) {
    if (ports.length > MAX_LISTED_PORTS)
      findings.push(
        remark(`${service} publishes ${ports.length} ports; the first ${MAX_LISTED_PORTS} are listed.`),
      );
    ports.splice(MAX_LISTED_PORTS);
  }
  const mounts = input.mounts && { mounts: input.mounts.map((mount) => showMount(mount, mask)) };
  return { plan: { node: node.id, services, ...mounts, ...summarize(findings, show) }, web };
}

/** Masks and shortens the texts of a mount. */
export function showMount(mount: AppMount, mask: Mask): AppMount {
  const { bytes, disk, exists, isChosen, isEmpty, isReadOnly, kind, path, problem, reason, uses } = mount;
  const show: Mask = (text) => shorten(mask(text));
  return {
    source: show(mount.source),
    path: path && show(path),
    disk: disk && { ...disk, mountPoint: show(disk.mountPoint), device: show(disk.device) },
    ...{ kind, bytes, exists, isEmpty, isReadOnly, uses, isChosen, reason },
    users: mount.users.map((user) => ({ ...user, name: show(user.name) })),
    problem: problem && { ...problem, message: show(problem.message) },
  };
}

function describe(
  app: ComposeApp,
  service: ComposeService,
  change: PlannedService["change"],
  show: Mask,
): PlannedService {
  const mounts = mountsOf(app, service);
  return {
    // Variables cannot appear in a service's name, so masking it could only break it.
    name: shorten(service.name),
    change,
    image: show(service.image ?? ""),
    ports: publishedPortsOf(service).map((port) => ({ ...port, address: show(port.address) })),
    volumes: mounts.map(({ kind, source, target, isReadOnly }) => ({
      kind,
      isReadOnly,
      source: show(source),
      target: show(target),
    })),
    devices: service.devices.map(({ source }) => show(source)),
    rootGrants: rootGrantsOf(service, mounts).map(show),
  };
}

function changeOf(
  app: ComposeApp,
  service: ComposeService,
  { files, previous }: PlanInput,
): PlannedService["change"] {
  const oldConfig = previous?.resolution.config;
  const old = oldConfig?.services.find(({ name }) => name === service.name);
  if (previous === undefined || oldConfig === undefined || old === undefined) return "add";
  const paths = mountsOf(app, service).flatMap(({ path }) => path ?? []);
  const inputsOf = (config: ComposeConfig, all: readonly AppFile[]): unknown[] => [
    new Set(all.filter((file) => paths.some((path) => isWithin(`${app.folder}/${file.path}`, path)))),
    service.volumes.map(({ source }) => config.volumes[source]),
    service.secrets.map(({ source }) => config.secrets[source]),
    service.configs.map(({ source }) => config.configs[source]),
    Object.keys(service.networks).map((network) => config.networks[network]),
  ];
  const isSame = isDeepStrictEqual(
    [service, inputsOf(app.config, files)],
    [old, inputsOf(oldConfig, previous.files)],
  );
  return isSame ? "keep" : "change";
}

function summarize(findings: readonly Finding[], show: Mask): Pick<NodePlan, "refusals" | "remarks"> {
  const distinct = [...new Map(findings.map((finding) => [finding.message, finding])).values()];
  const refusals = distinct.flatMap(({ cause, message }) =>
    cause === undefined ? [] : [{ cause, message }],
  );
  const remarks = distinct.filter(({ cause }) => cause === undefined);
  const omitted = Math.max(0, refusals.length - MAX_FINDINGS) + Math.max(0, remarks.length - MAX_FINDINGS);
  return {
    refusals: refusals
      .slice(0, MAX_FINDINGS)
      .map(({ cause, message }) => ({ cause, message: show(message) })),
    remarks: [
      ...remarks.slice(0, MAX_FINDINGS).map(({ message }) => show(message)),
      ...(omitted > 0 ? [`Further problems and remarks are not shown (${omitted}).`] : []),
    ],
  };
}

function shorten(text: string): string {
  // Control characters could rewrite the plan on a terminal.
  const plain = text.replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, " ");
  return plain.length > MAX_TEXT_LENGTH ? `${plain.slice(0, MAX_TEXT_LENGTH - 1)}…` : plain;
}
