import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { MemoryDocuments, type RecordVersion } from "@pi-controller/document/simulated";
import type { AuditedCall } from "@pi-controller/procedures";
import { type Clock, Emitter, type Logger, type TimeBasis } from "@pi-controller/runtime";
import { MachineClock } from "@pi-controller/runtime/testing";
import type { MeshLocation, MetricsSample, NodeId } from "@pi-controller/schema";
import type { MeshContext } from "../index.ts";
import type { UserSignatures } from "../signatures.ts";
import { MemoryEdits } from "./memory-edits.ts";

interface TestNodeComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signatures: Pick<UserSignatures, "problemOf" | "wasAccepted">;
  readonly onWrite: (versions: readonly RecordVersion[]) => void;
}

/** A machine of a test mesh: everything that outlives a run of its peer. */
export class TestNode {
  readonly id: NodeId;
  readonly name: string;
  /** Its data directory, which is real. */
  readonly directory: string;
  /** It can drift and jump. Its monotonic time starts at 0 whenever the peer has ended. */
  readonly clock: MachineClock;
  readonly logger: Logger;
  readonly signatures: TestNodeComponents["signatures"];
  readonly replica: MemoryDocuments;
  readonly ownEdits = new MemoryEdits();
  /** The test's own access to the replica, which also works while the node is down. */
  readonly documents: MeshContext["documents"];
  /** The calls from other nodes that it has audited. */
  readonly audited: AuditedCall[] = [];
  bootEpoch = 0;
  timeBasis: TimeBasis = "mesh";
  /** The time zone of the mesh, as this node knows it. */
  timeZone: string | undefined;
  /** The location of the mesh, as this node knows it. */
  location: MeshLocation | undefined;
  readonly placeChanges = new Emitter<void>((error) =>
    this.logger.error({ error }, "A place listener failed"),
  );
  /** Its latest sample, as the roster shows it on all nodes. */
  metrics: MetricsSample | undefined;

  constructor(
    { clock, logger, onWrite, signatures }: TestNodeComponents,
    { directory, id, name }: Pick<TestNode, "directory" | "id" | "name">,
  ) {
    this.id = id;
    this.name = name;
    this.directory = directory;
    this.clock = new MachineClock({ clock });
    this.logger = logger;
    this.signatures = signatures;
    const onListenerError = (error: unknown) => logger.error({ error }, "A document listener failed");
    this.replica = new MemoryDocuments({ onWrite, onListenerError }, id);
    this.documents = this.replica.open();
  }

  /** Changes the location or time zone that this node knows, and tells the observers. */
  setPlace(place: Partial<Pick<TestNode, "location" | "timeZone">>): void {
    Object.assign(this, place);
    this.placeChanges.emit();
  }

  /** Copies its documents and its data directory. @returns a function that restores the copy; call it while the node is down */
  copyCard(): () => void {
    const versions = this.replica.versions();
    const { rows } = this.ownEdits;
    const copy = mkdtempSync(`${this.directory}-copy-`);
    cpSync(this.directory, copy, { recursive: true });
    return () => {
      this.replica.restore(versions);
      this.ownEdits.rows = rows;
      rmSync(this.directory, { recursive: true });
      cpSync(copy, this.directory, { recursive: true });
    };
  }
}
