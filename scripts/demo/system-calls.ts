// The Linux calls that a keeper needs and Node lacks.
import { loadLibc } from "../../packages/core/hardware/src/gpio/gpiod/ioctl.ts";

const PR_SET_CHILD_SUBREAPER = 36;
const WNOHANG = 1;
const STDOUT = 1;

const { libc } = loadLibc();
const prctl = libc.func("int prctl(int option, unsigned long, unsigned long, unsigned long, unsigned long)");
const waitpid = libc.func("int waitpid(int pid, int *status, int options)");
const poll = libc.func("int poll(int *descriptors, unsigned long count, int timeoutMs)");

/** Makes this process the parent of every descendant whose own parent dies. Has no effect under emulators that lack the call. */
export function adoptOrphans(): void {
  prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
}

/** Removes an adopted process that has exited. Node does this only for the children that it has started. */
export function reap(pid: number): void {
  waitpid(pid, null, WNOHANG);
}

/** Whether the pipe or terminal behind standard output has been closed. Writes nothing to it. */
export function isOutputClosed(): boolean {
  // A `struct pollfd` that asks for no events still reports errors and hang-ups.
  return poll(Int32Array.of(STDOUT, 0), 1, 0) === 1;
}
