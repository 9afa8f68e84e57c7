// The programs and privileges that each benchmark needs. They are checked before anything is built or started.
import { type Capability, capabilities } from "../../test/capabilities.ts";

interface Needs {
  readonly required: readonly Capability[];
  /** Without these, the benchmark omits some figures. */
  readonly optional?: readonly Capability[];
}

/** The needs of every benchmark, by its name, for a run with the given flags. */
export function benchmarkNeeds(flags: readonly string[]): ReadonlyMap<string, Needs> {
  return new Map<string, Needs>([
    ["apply", { required: [capabilities.history] }],
    ["apps", { required: [capabilities.machines, capabilities.objectStores] }],
    ["auth", { required: [] }],
    ["cli", { required: [capabilities.kubernetes] }],
    ["deployments", { required: [capabilities.kubernetesMachines] }],
    ["detect", { required: flags.includes("--without-serf") ? [] : [capabilities.serf] }],
    ["detect-simulated", { required: [capabilities.namespaces] }],
    ["devices", { required: [capabilities.homeAssistant] }],
    ["document", { required: [] }],
    ["edges", { required: [] }],
    ["first-start", { required: [capabilities.emulatedPi] }],
    ["fleet", { required: [capabilities.namespaces], optional: [capabilities.serf] }],
    ["footprint", { required: [], optional: [capabilities.homeAssistant, capabilities.webhook] }],
    ["gossip", { required: [] }],
    ["gpio", { required: [], optional: [capabilities.kernel] }],
    ["guard", { required: [capabilities.pigpiod, capabilities.namespaces, capabilities.history] }],
    ["jobs", { required: [capabilities.machines, capabilities.nomad, capabilities.strace] }],
    ["kubernetes", { required: [capabilities.kubernetesMachines] }],
    ["lease", { required: [capabilities.etcd] }],
    ["lock", { required: [capabilities.etcd] }],
    ["logs", { required: [capabilities.syslog] }],
    [
      "page",
      {
        required: [capabilities.browser, capabilities.browserTrust, capabilities.nginx, capabilities.openssl],
      },
    ],
    ["provision", { required: [capabilities.kubernetesMachines] }],
    ["revocation", { required: [] }],
    ["scale", { required: [] }],
    ["small-machine", { required: [capabilities.cgroups] }],
    [
      "soak",
      {
        required: [
          capabilities.namespaces,
          capabilities.mosquitto,
          capabilities.openssl,
          capabilities.webhook,
        ],
      },
    ],
    [
      "wear",
      { required: [capabilities.loopDisks], optional: [capabilities.prometheus, capabilities.nodeExporter] },
    ],
    ["zero", { required: [capabilities.machines, capabilities.browser] }],
  ]);
}

/** One indented line for each capability that this machine lacks; empty if it has them all. */
export function describeMissing(needs: readonly Capability[] = []): string {
  return needs
    .filter(({ missing }) => missing !== undefined)
    .map(({ name, missing }) => `  ${name}: ${missing}`)
    .join("\n");
}
