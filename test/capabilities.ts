import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, globSync } from "node:fs";
import { latestRelease } from "./compatibility/releases.ts";
import { fakeTimeLibrary } from "./support/fake-time.ts";
import { findProgram } from "./support/find-program.ts";
import { gpiozeroMissing } from "./support/gpiozero-build.ts";
import { homeAssistantMissing } from "./support/home-assistant-build.ts";
import { kernelMissing } from "./support/kernel-build.ts";
import {
  knativeCrdMissing,
  kubernetesMissing,
  kubernetesPythonMissing,
  kubernetesToolsMissing,
} from "./support/kubernetes-tools.ts";
import { newestProgramsMissing } from "./support/newest-programs.ts";
import { openApiToolsMissing } from "./support/openapi-tools.ts";
import { pigpiodMissing } from "./support/pigpiod-build.ts";
import { porcupineMissing } from "./support/porcupine-build.ts";
import { pythonMissing } from "./support/python.ts";
import { zigbee2mqttMissing } from "./support/zigbee2mqtt-build.ts";

/** Something that a test needs of the machine beyond Node. */
export interface Capability {
  readonly name: string;
  /** Why the machine does not have it; undefined when it does. */
  readonly missing: string | undefined;
}

/** A Chromium that playwright-core can drive, when there is one. The headless shell takes the least CPU time. */
export const chromiumPath = findProgram(
  "chromium-headless-shell",
  "chromium",
  "chromium-browser",
  "google-chrome",
  "/snap/bin/chromium",
);

function namespacesMissing(): string | undefined {
  if (process.getuid?.() !== 0) return "needs root, to make network namespaces";
  if (findProgram("ip") === undefined) return "needs the `ip` program (Debian package iproute2)";
  try {
    execFileSync("ip", ["netns", "add", `probe-${process.pid}`], { stdio: "pipe" });
    execFileSync("ip", ["netns", "delete", `probe-${process.pid}`], { stdio: "pipe" });
    return undefined;
  } catch (error) {
    return `network namespaces cannot be made here: ${error instanceof Error ? error.message.trim() : String(error)}`;
  }
}

function machinesMissing(): string | undefined {
  return (
    namespacesMissing() ??
    programMissing("systemd-nspawn", "systemd-container") ??
    programMissing("mmdebstrap", "mmdebstrap")
  );
}

function virtualMachinesMissing(): string | undefined {
  if (process.arch !== "x64") return "needs x86-64, for User Mode Linux";
  return (
    machinesMissing() ??
    programMissing("mkfs.ext4", "e2fsprogs") ??
    programMissing("ssh", "openssh-client") ??
    (existsSync("/dev/net/tun") ? undefined : "needs /dev/net/tun")
  );
}

function containersMissing(): string | undefined {
  return namespacesMissing() ?? programMissing("unshare", "util-linux") ?? kubernetesToolsMissing();
}

function emulatedPiMissing(): string | undefined {
  return (
    machinesMissing() ??
    programMissing("qemu-system-aarch64", "qemu-system-arm") ??
    programMissing("cpio", "cpio") ??
    programMissing("mcopy", "mtools") ??
    (findProgram("depmod", "/usr/sbin/depmod") === undefined
      ? "needs depmod (Debian package kmod)"
      : undefined)
  );
}

/** Runs programs for the other architecture that we package for. Debian's cross compiler provides its libraries. */
export const emulator =
  process.arch === "arm64"
    ? ["qemu-x86_64-static", "-L", "/usr/x86_64-linux-gnu"]
    : ["qemu-aarch64-static", "-L", "/usr/aarch64-linux-gnu"];

function emulatorMissing(): string | undefined {
  const [program = "", , libraries = ""] = emulator;
  return (
    programMissing(program, "qemu-user-static") ??
    (existsSync(libraries) ? undefined : `needs ${libraries} (npm run package says what has it)`)
  );
}

function s3ServersMissing(): string | undefined {
  if (findProgram("rclone") === undefined) return "needs rclone 1.65 or later (conda-forge's rclone)";
  if (findProgram("minio") === undefined) return "needs minio (conda-forge's minio-server)";
  return programMissing("openssl", "openssl");
}

function usbFileSystemsMissing(): string | undefined {
  return (
    loopDisksMissing() ??
    programMissing("mkfs.exfat", "exfatprogs") ??
    programMissing("mount.exfat-fuse", "exfat-fuse") ??
    programMissing("ntfs-3g", "ntfs-3g") ??
    (existsSync("/dev/fuse") ? undefined : "needs /dev/fuse")
  );
}

function historyMissing(): string | undefined {
  const { commit } = latestRelease;
  const { status } = spawnSync("git", ["cat-file", "-e", commit], { cwd: import.meta.dirname });
  return status === 0 ? undefined : `needs git, and a clone that has commit ${commit}`;
}

function mountsMissing(): string | undefined {
  if (process.getuid?.() !== 0) return "needs root, to mount a small file system that can be filled";
  return programMissing("mount", "mount");
}

function cgroupsMissing(): string | undefined {
  if (process.getuid?.() !== 0) return "needs root, to create a control group";
  // The first file is that of cgroups v2.
  const files = ["cgroup.controllers", "memory/memory.limit_in_bytes"];
  const isMounted = files.some((file) => existsSync(`/sys/fs/cgroup/${file}`));
  return isMounted ? undefined : "needs the kernel's memory and cpu cgroups";
}

function loopDisksMissing(): string | undefined {
  const missing =
    mountsMissing() ?? programMissing("mkfs.ext4", "e2fsprogs") ?? programMissing("fsfreeze", "util-linux");
  if (missing !== undefined) return missing;
  return existsSync("/dev/loop-control") ? undefined : "needs loop devices, to have disks of its own";
}

function sshServerMissing(): string | undefined {
  const packages = {
    "/usr/sbin/sshd": "openssh-server",
    sudo: "sudo",
    puttygen: "putty-tools",
    "bsd-csh": "csh",
    tcsh: "tcsh",
    fish: "fish",
    zsh: "zsh",
  };
  const missing = Object.entries(packages).map(([program, name]) => programMissing(program, name));
  return mountsMissing() ?? missing.find((reason) => reason !== undefined);
}

function grpcClientsMissing(): string | undefined {
  if (findProgram("grpcurl") === undefined) return "needs grpcurl (conda-forge has it)";
  return pythonMissing("grpc_tools");
}

function streamClientsMissing(): string | undefined {
  return pythonMissing("requests_sse") ?? programMissing("curl", "curl");
}

function stockClientsMissing(): string | undefined {
  if (findProgram("go") === undefined) return "needs Go (conda-forge's go-nocgo)";
  if (findProgram("javac") === undefined) return "needs Java (conda-forge's openjdk)";
  if (globSync("/usr/lib/*/libnss_wrapper.so").length === 0) return "needs Debian's libnss-wrapper";
  return (
    namespacesMissing() ??
    pythonMissing("requests") ??
    programMissing("curl", "curl") ??
    programMissing("openssl", "openssl")
  );
}

function wireGuardMissing(): string | undefined {
  return (
    namespacesMissing() ??
    programMissing("wireguard-go", "wireguard-go") ??
    programMissing("wg", "wireguard-tools") ??
    programMissing("nft", "nftables") ??
    programMissing("curl", "curl") ??
    (existsSync("/dev/net/tun") ? undefined : "needs /dev/net/tun")
  );
}

function isolatedBrokerMissing(): string | undefined {
  return (
    namespacesMissing() ??
    programMissing("/usr/sbin/mosquitto", "mosquitto") ??
    programMissing("mosquitto_pub", "mosquitto-clients") ??
    programMissing("openssl", "openssl")
  );
}

function syslogMissing(): string | undefined {
  const hasTls = globSync("/usr/lib/*/rsyslog/lmnsd_ossl.so").length > 0;
  return (
    namespacesMissing() ??
    programMissing("/lib/systemd/systemd-journal-remote", "systemd-journal-remote") ??
    programMissing("openssl", "openssl") ??
    (hasTls ? undefined : "needs rsyslog with TLS (Debian package rsyslog-openssl)")
  );
}

function programMissing(program: string, debianPackage: string): string | undefined {
  return findProgram(program) === undefined
    ? `needs ${program} (Debian package ${debianPackage})`
    : undefined;
}

/** Programs and privileges that some tests and benchmarks need. */
export const capabilities = {
  acme: {
    name: "lego, Pebble and Knot",
    missing:
      namespacesMissing() ??
      programMissing("lego", "lego") ??
      programMissing("pebble", "pebble") ??
      programMissing("/usr/sbin/knotd", "knot"),
  },
  actionlint: {
    name: "actionlint",
    missing: findProgram("actionlint") ? undefined : "needs actionlint (conda-forge's actionlint)",
  },
  shellCheck: { name: "ShellCheck", missing: programMissing("shellcheck", "shellcheck") },
  caddy: { name: "Caddy", missing: programMissing("caddy", "caddy") },
  newestPrograms: { name: "the newest Compose, Caddy and restic", missing: newestProgramsMissing() },
  nginx: { name: "nginx", missing: programMissing("nginx", "nginx-light") },
  oathtool: { name: "oathtool", missing: programMissing("oathtool", "oathtool") },
  restic: {
    name: "restic and age",
    missing: programMissing("restic", "restic") ?? programMissing("age", "age"),
  },
  browser: {
    name: "browser",
    missing:
      chromiumPath === undefined ? "needs Chromium (Debian package chromium-headless-shell)" : undefined,
  },
  otherBrowsers: {
    name: "Firefox and WebKitGTK",
    missing:
      namespacesMissing() ??
      programMissing("firefox-esr", "firefox-esr") ??
      programMissing("WebKitWebDriver", "webkit2gtk-driver") ??
      programMissing("xvfb-run", "xvfb") ??
      (findProgram("geckodriver") === undefined ? "needs geckodriver (conda-forge has it)" : undefined),
  },
  browserTrust: { name: "certutil", missing: programMissing("certutil", "libnss3-tools") },
  namespaces: { name: "namespaces", missing: namespacesMissing() },
  nftables: { name: "nftables", missing: namespacesMissing() ?? programMissing("nft", "nftables") },
  machines: { name: "machines", missing: machinesMissing() },
  virtualMachines: { name: "virtual machines", missing: virtualMachinesMissing() },
  wiredMachines: {
    name: "virtual machines with chips",
    missing: virtualMachinesMissing() ?? kernelMissing() ?? pythonMissing("pip"),
  },
  otherProcessor: { name: "the other processor", missing: emulatorMissing() },
  history: { name: "the repository's history", missing: historyMissing() },
  mounts: { name: "mounts", missing: mountsMissing() },
  cgroups: { name: "control groups", missing: cgroupsMissing() },
  loopDisks: { name: "disks of its own", missing: loopDisksMissing() },
  sshServer: { name: "an SSH server", missing: sshServerMissing() },
  networkManager: {
    name: "NetworkManager",
    missing: mountsMissing() ?? programMissing("nmcli", "network-manager"),
  },
  pseudoTerminal: { name: "a pseudo-terminal", missing: programMissing("script", "bsdutils") },
  partitions: { name: "partitions", missing: programMissing("sfdisk", "fdisk") },
  fakeTime: {
    name: "fake time",
    missing: fakeTimeLibrary === undefined ? "needs libfaketime (Debian package libfaketime)" : undefined,
  },
  images: {
    name: "images of cards",
    missing:
      programMissing("mcopy", "mtools") ??
      programMissing("debugfs", "e2fsprogs") ??
      programMissing("dpkg", "dpkg"),
  },
  emulatedPi: { name: "an emulated Pi", missing: emulatedPiMissing() },
  repositories: {
    name: "repositories of packages",
    missing: programMissing("gpg", "gnupg") ?? programMissing("python3", "python3"),
  },
  kernel: { name: "kernel", missing: kernelMissing() },
  grpcClients: { name: "gRPC clients", missing: grpcClientsMissing() },
  stockClients: { name: "stock TLS clients", missing: stockClientsMissing() },
  streamClients: { name: "clients of streams", missing: streamClientsMissing() },
  helm: {
    name: "helm",
    missing: findProgram("helm") ? undefined : "needs helm (conda-forge's kubernetes-helm)",
  },
  kubernetes: { name: "Kubernetes", missing: kubernetesMissing() },
  knativeCrd: { name: "Knative's CRD", missing: knativeCrdMissing() },
  kubernetesMachines: { name: "Kubernetes on machines", missing: machinesMissing() ?? kubernetesMissing() },
  coreDns: {
    name: "CoreDNS",
    missing: findProgram("coredns") === undefined ? "needs coredns (conda-forge's coredns)" : undefined,
  },
  containers: { name: "containers", missing: containersMissing() },
  objectStores: {
    name: "Valkey and etcd",
    missing: findProgram("valkey-server")
      ? kubernetesToolsMissing()
      : "needs valkey-server 8 or later (conda-forge's valkey-server)",
  },
  alertReceivers: {
    name: "receivers of alerts",
    missing:
      programMissing("webhook", "webhook") ??
      programMissing("aiosmtpd", "python3-aiosmtpd") ??
      programMissing("openssl", "openssl") ??
      (findProgram("ntfy") === undefined ? "needs ntfy (conda-forge's ntfy)" : undefined),
  },
  s3Servers: { name: "S3 servers", missing: s3ServersMissing() },
  usbFileSystems: { name: "exFAT and NTFS", missing: usbFileSystemsMissing() },
  pigpiod: { name: "pigpiod", missing: pigpiodMissing() },
  pigpioPrograms: {
    name: "gpiozero and pigs",
    missing: gpiozeroMissing() ?? programMissing("pigs", "pigpio-tools") ?? pigpiodMissing(),
  },
  wireGuard: { name: "WireGuard and NAT", missing: wireGuardMissing() },
  syslog: { name: "journald and rsyslog", missing: syslogMissing() },
  mosquitto: { name: "mosquitto", missing: programMissing("/usr/sbin/mosquitto", "mosquitto") },
  homeAssistant: {
    name: "Home Assistant and mosquitto",
    missing: isolatedBrokerMissing() ?? homeAssistantMissing(),
  },
  zigbee2mqtt: {
    name: "Zigbee2MQTT and mosquitto",
    missing: isolatedBrokerMissing() ?? zigbee2mqttMissing(),
  },
  kubernetesPython: { name: "Kubernetes' Python client", missing: kubernetesPythonMissing() },
  pythonClient: {
    name: "openapi-python-client",
    missing: openApiToolsMissing() ?? programMissing("curl", "curl"),
  },
  schemathesis: {
    name: "Schemathesis",
    missing: namespacesMissing() ?? programMissing("setpriv", "util-linux") ?? openApiToolsMissing(),
  },
  webhook: { name: "webhook", missing: programMissing("webhook", "webhook") },
  openssl: { name: "OpenSSL", missing: programMissing("openssl", "openssl") },
  etcd: { name: "etcd", missing: kubernetesToolsMissing() && programMissing("etcd", "etcd-server") },
  serf: { name: "Serf", missing: programMissing("serf", "serf") },
  strace: { name: "strace", missing: programMissing("strace", "strace") },
  nomad: { name: "Nomad", missing: findProgram("nomad") ? undefined : "needs nomad (conda-forge's nomad)" },
  prometheus: {
    name: "Prometheus",
    missing: programMissing("prometheus", "prometheus") ?? programMissing("promtool", "prometheus"),
  },
  nodeExporter: {
    name: "Prometheus' node exporter",
    missing: programMissing("prometheus-node-exporter", "prometheus-node-exporter"),
  },
  porcupine: { name: "Porcupine", missing: porcupineMissing() },
  systemd: {
    name: "systemd",
    missing: programMissing("systemd-notify", "systemd") ?? programMissing("python3", "python3"),
  },
} as const satisfies Record<string, Capability>;

/**
 * Whether a test must be skipped here. CI skips nothing, and fails on a missing capability.
 *
 * @throws Error in CI, when the machine lacks the capability
 */
export function skipWithout(capability: Capability): boolean {
  if (capability.missing === undefined) return false;
  if (process.env.CI === "true") throw new Error(`CI must have ${capability.name}: ${capability.missing}`);
  return true;
}
