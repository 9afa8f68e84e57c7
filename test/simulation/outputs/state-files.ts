// The real state files, on a simulated machine's card.
import { type State, StateStore, type StoredText } from "@pi-controller/feature/state";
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

/** What a process that started now would read. @returns undefined if there is no such file */
export function stateTextOn(machine: SimulatedMachine, name: string): string | undefined {
  return spilledText(machine, name) ?? textOnCard(machine, name);
}

function textOnCard({ disk }: SimulatedMachine, name: string): string | undefined {
  return (decodePage(disk.files.read(name)) as string | null | undefined) ?? undefined;
}

function storedText(
  machine: SimulatedMachine,
  { name, whenFull }: ManagedFile,
  components: StateComponents,
): StoredText {
  const { disk } = machine;
  const { life } = disk;
  const onWritten = () => components.onWritten?.(name);
  /** @param text null removes the file */
  async function write(text: string | null): Promise<void> {
    if (disk.life !== life) return new Promise(() => {});
    if (disk.isFull) throw new MeshError("UNAVAILABLE", "There is no room for the new file");
    disk.writeFile(name, encodePage(text));
    disk.files.sync(name);
  }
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
