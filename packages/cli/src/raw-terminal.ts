import { type RawListeners, type RawTerminal, UsageError } from "@pi-controller/cli-kit";

/** Implements `Terminal.openRaw` with the process's own terminal. */
export function openRawTerminal({ onInput, onResize }: RawListeners): RawTerminal {
  const { stdin, stdout } = process;
  if (!stdin.isTTY || !stdout.isTTY) throw new UsageError("This command needs a terminal");
  // A serial console does not report its size.
  const size = () => ({ columns: stdout.columns || 80, rows: stdout.rows || 24 });
  const resized = () => onResize(size());
  stdin.setRawMode(true).on("data", onInput).resume();
  stdout.on("resize", resized);
  return {
    size,
    close() {
      stdout.off("resize", resized);
      stdin.off("data", onInput).setRawMode(false).pause();
    },
  };
}
