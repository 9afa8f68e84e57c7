import { isDeepStrictEqual } from "node:util";
import type { Collection } from "@pi-controller/document";
import type { Finding } from "@pi-controller/feature/problems";
import { errorMessage, repeat, SerialQueue, type Service, type Timer } from "@pi-controller/runtime";
import { MeshError, MINUTE_MS } from "@pi-controller/schema";
import { DEFAULT_SCHEDULE } from "../backup/due.ts";
import type { AppsComponents } from "../components.ts";
import type { LocalVolume } from "../root/local-volumes.ts";
import type { DataBackups, DataSet } from "./port.ts";
import { exclusionOf, unsavedClaims } from "./unsaved-claims.ts";
import {
  MAX_PROBLEM_LENGTH,
  type ScannedVolume,
  type VolumeRecord,
  volumesCollection,
} from "./volume-messages.ts";
import { volumeFindings } from "./volume-problems.ts";

const SCAN_EVERY_MS = 10 * MINUTE_MS;

export interface OwnVolumesComponents
  extends Pick<AppsComponents, "clock" | "documents" | "logger" | "nodes" | "now" | "ports" | "root"> {
  readonly loadBackups: () => Promise<DataBackups>;
}

/** Finds the `local-path` volumes on this node, and backs each up when it is due. */
export class OwnVolumes implements Service {
  readonly name = "backups of volumes";
  readonly #components: OwnVolumesComponents;
  readonly #records: Collection<VolumeRecord>;
  /** Orders the changes of records. */
  readonly #queue = new SerialQueue();
  readonly #running = new Set<string>();
  #timer: Timer | undefined;
  #schedule: { stop(): Promise<void> } | undefined;
  #scanProblem: string | undefined;
  #unsaved: readonly Finding[] = [{ undecided: "app backup volume claim *" }];
  #isStopped = false;

  constructor(components: OwnVolumesComponents) {
    this.#components = components;
    this.#records = components.documents.own.collection(volumesCollection);
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#queue.run(async () => undefined);
    await this.#schedule?.stop();
  }

  /** Looks for volumes while this node is in a cluster. Call it whenever that may have changed. */
  async follow(): Promise<void> {
    const { clock, logger, nodes, ports } = this.#components;
    const isInCluster = ports.clusters.clusterOf(nodes.self) !== undefined;
    if (this.#isStopped || (isInCluster && this.#timer !== undefined)) return;
    const onError = (error: unknown): void => logger.warn({ error }, "Could not look for volumes");
    const scan = async (): Promise<void> => {
      await Promise.all([this.scan(), this.#findUnsaved()]);
    };
    this.#timer?.cancel();
    this.#timer = isInCluster ? repeat(clock, SCAN_EVERY_MS, scan, onError) : undefined;
    await scan().catch(onError);
    if (isInCluster) return;
    const schedule = this.#schedule;
    this.#schedule = undefined;
    await schedule?.stop();
  }

  findings(): Finding[] {
    return [...volumeFindings(this.#components, this.#included(), this.#scanProblem), ...this.#unsaved];
  }

  /** Brings the records up to date. @throws MeshError if the root helper fails */
  scan(): Promise<(ScannedVolume & Pick<LocalVolume, "pods">)[]> {
    return this.#queue.run(async () => {
      try {
        const found = await this.#scan();
        this.#scanProblem = undefined;
        return found;
      } catch (error) {
        this.#scanProblem = errorMessage(error);
        throw error;
      }
    });
  }

  /** Backs up a volume, and records the outcome. @throws MeshError */
  async backUp(name: string, options: Parameters<DataBackups["backUp"]>[2]): Promise<void> {
    if (this.#running.has(name)) throw new MeshError("ABORTED", `Volume ${name} is already being backed up`);
    this.#running.add(name);
    try {
      const volume = (await this.scan()).find((each) => each.name === name);
      if (volume === undefined) throw new MeshError("NOT_FOUND", `This node has no volume ${name}`);
      if (volume.excludedBy !== null)
        throw new MeshError("FAILED_PRECONDITION", `Volume ${name} is left out of these backups`);
      const backups = await this.#components.loadBackups();
      await backups.backUp(dataSetOf(volume), { volume: name, pods: volume.pods }, options);
      await this.#report(name, null);
    } catch (error) {
      if (!options.signal.aborted) await this.#report(name, errorMessage(error).slice(0, MAX_PROBLEM_LENGTH));
      throw error;
    } finally {
      this.#running.delete(name);
    }
  }

  async #scan(): Promise<(ScannedVolume & Pick<LocalVolume, "pods">)[]> {
    const { loadBackups, nodes, now, ports, root } = this.#components;
    const cluster = ports.clusters.clusterOf(nodes.self);
    const found = [];
    if (cluster !== undefined)
      for (const volume of await root.listLocalVolumes()) {
        const { claim, isInUse, name, namespace, pods } = volume;
        const known = this.#records.get(name);
        const record: VolumeRecord = {
          ...(known ?? { foundAt: new Date(now()).toISOString(), problem: null }),
          ...{ name, cluster, namespace, claim },
          excludedBy: await this.#exclusionOf(volume, known?.excludedBy ?? null),
        };
        if (!isDeepStrictEqual(record, known)) await this.#records.put(name, record);
        found.push({ ...record, isInUse, pods });
      }
    const names = found.map(({ name }) => name);
    for (const { name } of this.#records.all()) if (!names.includes(name)) await this.#records.delete(name);
    if (this.#schedule === undefined && !this.#isStopped && this.#included().length > 0)
      this.#schedule = (await loadBackups()).schedule(
        () => this.#included().map(dataSetOf),
        ({ name }, signal) => this.backUp(name, { signal }),
      );
    return found;
  }

  async #findUnsaved(): Promise<void> {
    const { logger, nodes, ports } = this.#components;
    const cluster = ports.clusters.clusterOf(nodes.self);
    if (cluster === undefined) {
      this.#unsaved = [];
      return;
    }
    // A cluster that is down is a problem of its own, and the last verdict stands meanwhile.
    const claims = await ports.clusters.listDiskClaims().catch((error: unknown) => {
      logger.warn({ error }, "Failed to list the cluster's claims");
    });
    if (claims !== undefined) this.#unsaved = unsavedClaims(this.#components, cluster, claims);
  }

  /** @param last stands while the claim cannot be read */
  async #exclusionOf(
    { claim, isInUse, namespace }: LocalVolume,
    last: VolumeRecord["excludedBy"],
  ): Promise<VolumeRecord["excludedBy"]> {
    const { clusters } = this.#components.ports;
    // A volume that no pod uses may be an earlier one of a claim with the same name.
    const found = isInUse ? await clusters.readClaim(namespace, claim).catch(() => undefined) : undefined;
    return found === undefined ? last : exclusionOf(found);
  }

  #report(name: string, problem: string | null): Promise<void> {
    return this.#queue.run(async () => {
      const record = this.#records.get(name);
      if (record?.excludedBy === null && record.problem !== problem)
        await this.#records.put(name, { ...record, problem });
    });
  }

  #included(): VolumeRecord[] {
    return this.#records.all().filter(({ excludedBy }) => excludedBy === null);
  }
}

/** A repository is named after its volume, so the empty volume of a new claim cannot push out the backups of the old one. */
function dataSetOf({ claim, cluster, name, namespace }: VolumeRecord): DataSet {
  const policy = { ...DEFAULT_SCHEDULE, keeper: null, target: null };
  return { name, revision: 1, policy, volume: { cluster, namespace, claim } };
}
