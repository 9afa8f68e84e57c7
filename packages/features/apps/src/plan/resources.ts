import { type ComposeService, replicasOf } from "./compose-config.ts";
import { type ComposeApp, type Finding, type Images, type NodeFacts, refusal, remark } from "./facts.ts";

const MIB = 1_024 ** 2;
/** Assumed for a container that reserves nothing: Docker's shim and a small program. */
const CONTAINER_BYTES = 32 * MIB;
/** Docker refuses less. It is usually a number without a unit. */
const MIN_LIMIT_BYTES = 6 * MIB;
/** Left free for the system and the peer. */
const DISK_RESERVE_BYTES = 256 * MIB;
/** A download and its unpacked layers are on the disk together. */
const UNPACKING_FACTOR = 3;

const size = (bytes: number): string =>
  bytes < 1_024 * MIB ? `${Math.round(bytes / MIB)} MiB` : `${Number((bytes / 1_024 / MIB).toFixed(1))} GiB`;
const limitOf = (service: ComposeService): number =>
  Math.max(service.mem_limit, service.deploy.resources.limits.memory);
const reservationOf = (service: ComposeService): number =>
  Math.max(service.mem_reservation, service.deploy.resources.reservations.memory);

/** The device files that a service needs. Names from the Container Device Interface are not paths, and are left to Docker. */
export function devicePathsOf(service: ComposeService): string[] {
  const hasNvidia = service.deploy.resources.reservations.devices.some(({ driver }) => driver === "nvidia");
  const paths = service.devices.map(({ source }) => source).filter((source) => source.startsWith("/"));
  return hasNvidia ? [...paths, "/dev/nvidiactl"] : paths;
}

export function* checkDevices(app: ComposeApp, node: NodeFacts): Generator<Finding> {
  for (const service of app.config.services) {
    for (const path of devicePathsOf(service)) {
      if (!node.paths.includes(path))
        yield refusal(
          "device",
          `${service.name} needs the device ${path}, which ${node.name} does not have.`,
        );
      else if (/^\/dev\/tty(?:USB|ACM)\d+$/.test(path))
        yield remark(
          `${path} can be another device after a restart. Its name in /dev/serial/by-id does not change.`,
        );
    }
  }
}

/** A reservation is a need. A limit is only a ceiling, unless it is all that the file says and exceeds the whole node. */
export function* checkMemory(app: ComposeApp, node: NodeFacts): Generator<Finding> {
  let needed = 0;
  let allowed = 0;
  for (const service of app.config.services) {
    const [limit, reservation] = [limitOf(service), reservationOf(service)];
    needed += replicasOf(service) * (reservation || Math.min(CONTAINER_BYTES, limit || CONTAINER_BYTES));
    allowed += replicasOf(service) * limit;
    if (limit > 0 && limit < MIN_LIMIT_BYTES)
      yield refusal(
        "memory",
        `${service.name} is limited to ${limit} bytes of memory. Add a unit, as in 512m.`,
      );
    if (reservation === 0 && limit > node.totalMemoryBytes)
      yield refusal(
        "memory",
        `${service.name} may use ${size(limit)} of memory, but ${node.name} has ${size(node.totalMemoryBytes)} in all. Lower the limit, or state what it needs with mem_reservation.`,
      );
  }
  if (allowed > 0 && !node.canLimitMemory)
    yield remark(
      `${node.name} ignores memory limits. On a Pi, add cgroup_enable=memory to the line in /boot/firmware/cmdline.txt, and reboot.`,
    );
  const available = `${node.name} has ${size(node.availableMemoryBytes)} available`;
  if (needed > node.availableMemoryBytes)
    yield refusal("memory", `The app needs at least ${size(needed)} of memory, but ${available}.`);
  else if (allowed > node.availableMemoryBytes)
    yield remark(`The app's limits allow ${size(allowed)} of memory, but ${available}.`);
}

export function* checkDisk(app: ComposeApp, node: NodeFacts, images: Images): Generator<Finding> {
  let needed = DISK_RESERVE_BYTES;
  for (const image of new Set(app.config.services.map((service) => service.image ?? ""))) {
    const facts = images.get(image);
    if (facts?.state === "available") needed += UNPACKING_FACTOR * (facts.downloadBytes ?? 0);
  }
  if (needed > node.freeDiskBytes)
    yield refusal(
      "disk",
      `The app needs about ${size(needed)} of free disk space, but ${node.name} has ${size(node.freeDiskBytes)}.`,
    );
}
