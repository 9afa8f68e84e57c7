// Generates the one Compose file that is merged over the user's.
import { hash } from "node:crypto";
import { MeshError } from "@pi-controller/schema";
import type { InstallTask } from "./inputs.ts";
import { APP_LABEL, IMAGE_LABEL, placesOf } from "./places.ts";

/** The parts of `docker compose config --format json` that the override depends on. */
export interface ComposeConfig {
  readonly services: Readonly<Record<string, Service>>;
  readonly networks?: Readonly<Record<string, Network>>;
  readonly volumes?: Readonly<Record<string, Resource>>;
}

interface Service {
  readonly image?: string;
  readonly network_mode?: string;
  readonly logging?: { readonly driver?: string; readonly options?: Readonly<Record<string, string>> };
  readonly volumes?: readonly { readonly type: string; readonly source?: string; readonly target: string }[];
  readonly volumes_from?: readonly string[];
  readonly tmpfs?: readonly string[];
  readonly scale?: number;
  readonly deploy?: { readonly replicas?: number };
}

interface Resource {
  readonly name: string;
  readonly external?: boolean;
}

interface Network extends Resource {
  readonly driver?: string;
  readonly ipam?: { readonly config?: readonly { readonly subnet?: string }[] };
}

export interface OverrideInput extends Pick<InstallTask, "app" | "web"> {
  readonly config: ComposeConfig;
  /** By service: the image's id, and the paths that it declares as volumes. */
  readonly images: Readonly<Record<string, { readonly id: string; readonly volumes: readonly string[] }>>;
  /** By the Docker network's name. */
  readonly subnets: Readonly<Record<string, string>>;
}

export interface Override {
  readonly file: Readonly<Record<"services" | "networks" | "volumes", Readonly<Record<string, object>>>>;
  /** The Docker volumes that are the app's data. */
  readonly volumes: readonly string[];
  readonly upstreamPort: number | null;
}

const GATE_TARGET = "/.pi-controller-gate";
const LOG_ROTATION = { "max-size": "5m", "max-file": "3" };

/** The Docker names of the networks for which Docker would choose a subnet. */
export function networksWithoutSubnet({ networks = {} }: ComposeConfig): readonly string[] {
  return Object.values(networks)
    .filter(
      ({ driver = "bridge", external, ipam }) => !external && driver === "bridge" && !ipam?.config?.length,
    )
    .map(({ name }) => name);
}

/** @throws MeshError INVALID_ARGUMENT if the web service does not exist */
export function createOverride({ app, config, images, subnets, web }: OverrideInput): Override {
  const labels = { [APP_LABEL]: app };
  const publisher = web && findPublisher(config, web.service);
  const volumes = new Map(ownResources(config.volumes).map(([key, { name }]) => [key, name]));
  const gate = {
    type: "bind",
    source: placesOf(app).gateLink,
    target: GATE_TARGET,
    read_only: true,
    bind: { create_host_path: false },
  };
  const services: Record<string, object> = {};
  for (const [name, service] of Object.entries(config.services)) {
    const mounts = anonymousVolumesOf(service, images[name]?.volumes ?? []).map((target) => ({
      type: "volume",
      source: `${name}-${hash("sha256", target).slice(0, 8)}`,
      target,
    }));
    for (const { source } of mounts) volumes.set(source, `${app}_${source}`);
    services[name] = {
      image: images[name]?.id,
      pull_policy: "never",
      labels: { ...labels, [IMAGE_LABEL]: service.image },
      logging: loggingOf(service),
      volumes: [gate, ...mounts],
      ports: web && name === publisher ? [`127.0.0.1:${web.loopbackPort}:${web.port}`] : undefined,
    };
  }
  const networks = ownResources(config.networks).map(([key, { name }]): [string, object] => {
    const subnet = subnets[name];
    return [key, subnet === undefined ? { labels } : { labels, ipam: { config: [{ subnet }] } }];
  });
  return {
    file: {
      services,
      networks: Object.fromEntries(networks),
      volumes: Object.fromEntries([...volumes.keys()].map((key) => [key, { labels }])),
    },
    volumes: [...volumes.values()],
    upstreamPort: web && (publisher === undefined ? web.port : web.loopbackPort),
  };
}

function ownResources(resources: Readonly<Record<string, Resource>> = {}): readonly [string, Resource][] {
  return Object.entries(resources).filter(([, { external }]) => !external);
}

/** The service that can publish this one's ports; undefined if it uses the host's network. */
function findPublisher(config: ComposeConfig, name: string): string | undefined {
  const service = config.services[name];
  if (service === undefined) throw new MeshError("INVALID_ARGUMENT", `The app has no service ${name}`);
  const mode = service.network_mode ?? "";
  if (mode.startsWith("service:")) return findPublisher(config, mode.slice("service:".length));
  return mode === "host" ? undefined : name;
}

/** The paths at which Docker would create a volume that only its container knows, and that is lost track of with it. */
function anonymousVolumesOf(service: Service, imageVolumes: readonly string[]): readonly string[] {
  // Replicas must not share a volume.
  if ((service.scale ?? service.deploy?.replicas ?? 1) > 1) return [];
  const { tmpfs = [], volumes = [], volumes_from: inherited } = service;
  const normal = (path: string): string => path.replace(/\/*(?::.*)?$/, "");
  const covered = new Set([...volumes.map(({ target }) => target), ...tmpfs].map(normal));
  return [
    ...volumes.filter(({ source, type }) => type === "volume" && !source).map(({ target }) => target),
    // Inherited volumes may cover the image's paths.
    ...(inherited === undefined ? imageVolumes.map(normal).filter((path) => !covered.has(path)) : []),
  ];
}

/** Docker's default driver never deletes a log. The user's own driver or limit stays. */
function loggingOf({ logging: { driver = "json-file", options = {} } = {} }: Service): object | undefined {
  if (driver !== "json-file" || "max-size" in options) return undefined;
  return { driver, options: { ...LOG_ROTATION, ...options } };
}
