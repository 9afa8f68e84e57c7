// The real state files, on a simulated machine's card.
import type { OwnEdits } from "@pi-controller/feature/resources";
import { type State, StateStore, type StoredText } from "@pi-controller/feature/state";
import { MemoryEdits } from "@pi-controller/feature/testing/memory-edits";
import { decodePage, encodePage, type ReconcilerComponents } from "@pi-controller/runtime";
import { type ManagedFile, type ManagedKeyOf, type Manifest, MeshError } from "@pi-controller/schema";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import { spilledText, spillFileOn } from "./full-card.ts";

interface StateComponents extends ReconcilerComponents {
  /** Called after a file was written, spilled or removed. */
  readonly onWritten?: ((name: string) => void) | undefined;
}

/** One process's `context.state`. */
export function stateOn<Declared extends Manifest>(
  machine: SimulatedMachine,
  manifest: Declared,
  components: StateComponents,
): State<ManagedKeyOf<Declared>> {
  const disk = { open: (file: ManagedFile) => storedText(machine, file, components), list: async () => [] };
  return new StateStore({ ...components, disk }, []).of(manifest);
}

/** One process's `context.ownEdits`. They are on the card too, so that an old card has old ones, and a full card takes none. */
export function ownEditsOn(machine: SimulatedMachine): OwnEdits {
  const name = "resources.db";
  const write = writerOf(machine, name);
  const edits = new MemoryEdits();
  edits.rows = JSON.parse(textOnCard(machine, name) ?? "[]") as MemoryEdits["rows"];
  return {
    heads: (kind) => edits.heads(kind),
    history: (kind, id) => edits.history(kind, id),
    write: (kind, written) => edits.write(kind, written).then(() => write(JSON.stringify(edits.rows))),
  };
}

/** What a process that started now would read. @returns undefined if there is no such file */
export function stateTextOn(machine: SimulatedMachine, name: string): string | undefined {
  return spilledText(machine, name) ?? textOnCard(machine, name);
}

function textOnCard({ disk }: SimulatedMachine, name: string): string | undefined {
  return (decodePage(disk.files.read(name)) as string | null | undefined) ?? undefined;
}

/** @returns a function that writes the file while this process lives. Null removes the file */
function writerOf({ disk }: SimulatedMachine, name: string): (text: string | null) => Promise<void> {
  const { life } = disk;
  return async (text) => {
    if (disk.life !== life) return new Promise(() => {});
    if (disk.isFull) throw new MeshError("UNAVAILABLE", "There is no room for the new file");
    disk.writeFile(name, encodePage(text));
    disk.files.sync(name);
  };
}

function storedText(
  machine: SimulatedMachine,
  { name, whenFull }: ManagedFile,
  components: StateComponents,
): StoredText {
  const onWritten = () => components.onWritten?.(name);
  const write = writerOf(machine, name);
  const read = async () => textOnCard(machine, name);
  const file = spillFileOn(machine, name, { ...components, disk: { read, write } });
  return {
    exists: () => stateTextOn(machine, name) !== undefined,
    read: () => file.read(),
    write: (text) => file.writeDurably(text).then(onWritten),
    ...(whenFull === "spill" && { writeOrSpill: (text: string) => file.write(text).then(onWritten) }),
    remove: () => file.remove(() => write(null)).then(onWritten),
    // The card may always fill up between a check and the write, so features have to survive that.
    checkWritable: async () => {},
    copyAside: () => Promise.reject(new MeshError("INTERNAL", `No simulated fault damages ${name}`)),
  };
}
