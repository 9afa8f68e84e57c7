// The parts of `docker compose config --format json` that a plan reads, for Compose 2 and later.
import * as z from "zod";

/** The output is a Compose file again, so it doubles each `$`. */
const text = z.string().transform((value) => value.replaceAll("$$", "$"));
const texts = z.array(text).default([]);
/** In bytes. Compose writes them as strings, and -1 for no limit. */
const size = z.coerce.number().default(0);
const fileUses = z.array(z.looseObject({ source: text })).default([]);
const hookSchema = z.looseObject({
  command: z.array(text).nullish(),
  /** Only `pre_start` hooks can have an image of their own. */
  image: text.optional(),
  user: text.default(""),
  working_dir: text.default(""),
  environment: z.record(z.string(), text.nullable()).default({}),
  privileged: z.boolean().default(false),
});
export type ComposeHook = z.infer<typeof hookSchema>;
const hooks = z.array(hookSchema).default([]);

/** Compose wrote `SOURCE:TARGET:PERMISSIONS` before 2.29. */
const deviceSchema = z.union([
  text.transform((value) => ({ source: value.split(":")[0] ?? "", mapping: value })),
  z.looseObject({ source: text }),
]);

const mountSchema = z.looseObject({
  type: z.string(),
  source: text.default(""),
  target: text,
  read_only: z.boolean().default(false),
});
export type ComposeMount = z.infer<typeof mountSchema>;

const portSchema = z.looseObject({
  host_ip: z.string().default(""),
  /** A port, a range from which Docker picks one, or empty. */
  published: z.coerce.string().default(""),
  target: z.int().default(0),
  protocol: z.string().toLowerCase().default("tcp"),
});

const resourcesSchema = z.looseObject({
  memory: size,
  devices: z.array(z.looseObject({ driver: z.string().default("") })).default([]),
});

/** Unknown fields are kept, so that comparing two services sees every change. */
const serviceSchema = z.looseObject({
  image: text.optional(),
  build: z.unknown().optional(),
  platform: text.optional(),
  container_name: text.optional(),
  user: text.default(""),
  restart: z.string().optional(),
  scale: z.int().optional(),
  ports: z.array(portSchema).default([]),
  expose: z.array(z.coerce.string()).default([]),
  network_mode: text.default(""),
  networks: z.record(z.string(), z.unknown()).default({}),
  volumes: z.array(mountSchema).default([]),
  volumes_from: texts,
  secrets: fileUses,
  configs: fileUses,
  devices: z.array(deviceSchema).default([]),
  device_cgroup_rules: texts,
  privileged: z.boolean().default(false),
  use_api_socket: z.boolean().default(false),
  cap_add: texts,
  security_opt: texts,
  pid: text.default(""),
  ipc: text.default(""),
  cgroup: text.default(""),
  userns_mode: text.default(""),
  pre_start: hooks,
  post_start: hooks,
  pre_stop: hooks,
  mem_limit: size,
  mem_reservation: size,
  deploy: z
    .looseObject({
      replicas: z.int().optional(),
      resources: z
        .looseObject({ limits: resourcesSchema.prefault({}), reservations: resourcesSchema.prefault({}) })
        .prefault({}),
    })
    .prefault({}),
});
export type ComposeService = z.infer<typeof serviceSchema> & { readonly name: string };

const resourceSchema = z.looseObject({
  name: text.default(""),
  external: z.boolean().default(false),
  driver: text.default(""),
  driver_opts: z.record(z.string(), text).default({}),
});
const networkSchema = resourceSchema.extend({
  internal: z.boolean().default(false),
  ipam: z.object({ config: z.array(z.object({ subnet: text.default("") })).default([]) }).prefault({}),
});
const fileSchema = resourceSchema.extend({ file: text.optional() });

const configSchema = z.object({
  services: z
    .record(z.string(), serviceSchema)
    .default({})
    .transform((services): ComposeService[] =>
      Object.entries(services).map(([name, service]) => ({ ...service, name })),
    ),
  volumes: z.record(z.string(), resourceSchema).default({}),
  networks: z.record(z.string(), networkSchema).default({}),
  secrets: z.record(z.string(), fileSchema).default({}),
  configs: z.record(z.string(), fileSchema).default({}),
});
/** Contains secrets. */
export type ComposeConfig = z.infer<typeof configSchema>;

/** What `docker compose config --format json` did. Both fields may contain secrets. */
export interface ComposeOutput {
  /** JSON; null if Compose refuses the files. */
  readonly config: string | null;
  /** Its errors and warnings. */
  readonly messages: string;
}

export type Resolution =
  | { readonly config: ComposeConfig; readonly unsetVariables: readonly string[] }
  | { readonly config?: undefined; readonly error: string };

const LOG_LINE = /^(?:time="[^"]*" level=(?:warning|info|debug)|WARN\[)/;

/** Parses Compose's output. An error is not masked yet. */
export function readComposeOutput({ config, messages }: ComposeOutput): Resolution {
  if (config === null) {
    const lines = messages.split("\n").filter((line) => line.trim() !== "" && !LOG_LINE.test(line));
    return { error: lines.join("\n") || "it gives no reason" };
  }
  const parsed = configSchema.safeParse(parseJson(config));
  if (!parsed.success) {
    const field = parsed.error.issues[0]?.path.join(".") || "its output";
    return { error: `${field} has a form that this version of Pi-Controller does not know` };
  }
  const warnings = messages.matchAll(/The \\?"(\w+)\\?" variable is not set/g);
  return { config: parsed.data, unsetVariables: [...new Set(Array.from(warnings, ([, name = ""]) => name))] };
}

function parseJson(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    // The parser's message would quote the text.
    return undefined;
  }
}

/** How many containers a service has. */
export function replicasOf(service: ComposeService): number {
  return service.scale ?? service.deploy.replicas ?? 1;
}

/** The name under which a `pre_start` hook's image is listed among those of the services. */
export const hookName = (service: string, index: number): string => `${service}.pre_start.${index}`;
export const isHookName = (name: string): boolean => /\.pre_start\.\d+$/.test(name);

/** The services, and a copy of the service for each hook that has an image of its own. */
export function imageUsersOf({ services }: ComposeConfig): ComposeService[] {
  return services.flatMap((service) => [
    service,
    ...service.pre_start.flatMap(({ image }, index) =>
      image ? [{ ...service, name: hookName(service.name, index), image, build: undefined }] : [],
    ),
  ]);
}
