import { closeSync, openSync, readdirSync } from "node:fs";
import { constants } from "node:os";
import { getSystemErrorName } from "node:util";
import { type Board, MeshError } from "@pi-controller/schema";
import { type Ioctl, ioctlOf, loadLibc } from "./ioctl.ts";
import { calls, decodeChipInfo, emptyChipInfo } from "./uapi.ts";

/** What is needed of the kernel beyond files. */
export interface GpioKernel {
  readonly call: Ioctl;
  /** close(2). Node's own warns of a descriptor that it did not open. */
  close(descriptor: number): void;
  /** Calls back whenever there is something to read, or an error; a wait for it keeps no process alive. */
  watch(descriptor: number, onReadable: () => void): { close(): void };
}

/**
 * Loads the native part, which takes about 6 ms and 9 MB: not before GPIO is used. At once and not by a promise, so
 * that calls of a driver keep their order.
 *
 * @throws MeshError FAILED_PRECONDITION when it is missing
 */
export function loadGpioKernel(): GpioKernel {
  const library = libcOrRefusal();
  const { koffi, libc } = library;
  const close = libc.func("int close(int descriptor)");
  return {
    call: ioctlOf(library),
    close: (descriptor) => void close(descriptor),
    watch(descriptor, onReadable) {
      let scheduled = false;
      const handle = koffi.node.poll(descriptor, () => {
        // Called in the middle of the event loop, where no promise goes on and nobody catches an error: only taken
        // note of. Immediates come right after.
        if (scheduled) return;
        scheduled = true;
        setImmediate(() => {
          scheduled = false;
          onReadable();
        });
      });
      handle.unref();
      return { close: () => handle.close() };
    },
  };
}

function libcOrRefusal(): ReturnType<typeof loadLibc> {
  try {
    return loadLibc();
  } catch (error) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `GPIO needs the npm package @koromix/koffi-${process.platform}-${process.arch}, which is not there: ` +
        "install the program again with its optional dependencies",
      { cause: error },
    );
  }
}

const DEVICES = "/dev";

/**
 * Opens a GPIO chip.
 *
 * @param chip its label, as `pinctrl-rp1`, or its name, as `gpiochip0`
 * @param known the chips that the board is known to have
 * @param kernel asked for labels when the board does not tell of the chip
 * @returns a descriptor
 * @throws MeshError FAILED_PRECONDITION when there is no such chip or it may not be opened
 */
export function openChip(chip: string, known: Board["gpioChips"], kernel: () => GpioKernel): number {
  const name = known.find((candidate) => candidate.label === chip || candidate.name === chip)?.name;
  if (name !== undefined) return open(name);
  for (const candidate of chipNames()) {
    const descriptor = open(candidate);
    const { label, name: itsName } = chipInfo(kernel(), descriptor);
    if (label === chip || itsName === chip) return descriptor;
    closeSync(descriptor);
  }
  throw new MeshError(
    "FAILED_PRECONDITION",
    `GPIO chip ${chip} not found: check that its driver is loaded and its device exists`,
  );
}

/** @throws MeshError when the kernel does not tell */
export function chipInfo(kernel: GpioKernel, descriptor: number): ReturnType<typeof decodeChipInfo> {
  const info = emptyChipInfo();
  const errno = kernel.call(descriptor, calls.chipInfo, info);
  if (errno !== 0) throw gpiodError(errno, "ask a GPIO chip what it is");
  return decodeChipInfo(info);
}

function chipNames(): string[] {
  return readdirSync(DEVICES).filter((name) => /^gpiochip\d+$/.test(name));
}

function open(name: string): number {
  try {
    return openSync(`${DEVICES}/${name}`, "r+");
  } catch (error) {
    const errno = error instanceof Error && "errno" in error ? -Number(error.errno) : 0;
    if (errno === constants.errno.ENOENT) {
      throw new MeshError("FAILED_PRECONDITION", `There is no ${DEVICES}/${name}`, { cause: error });
    }
    throw gpiodError(errno, `open ${DEVICES}/${name}`);
  }
}

/**
 * What an error number of the kernel means to the caller.
 *
 * @param what was tried, as `set up GPIO18`
 */
export function gpiodError(errno: number, what: string): MeshError {
  const { EACCES, EBUSY, EINVAL, ENODEV, ENOTTY, EOPNOTSUPP, EPERM } = constants.errno;
  switch (errno) {
    case EACCES:
    case EPERM:
      return new MeshError("FAILED_PRECONDITION", `No permission to ${what}: ${HOW_TO_BE_ALLOWED}`);
    case EBUSY:
      return new MeshError("FAILED_PRECONDITION", `Cannot ${what}: another program is using it`);
    case ENODEV:
      return new MeshError("UNAVAILABLE", `Cannot ${what}: the GPIO chip was removed`);
    case ENOTTY:
      return new MeshError(
        "FAILED_PRECONDITION",
        `Cannot ${what}: this kernel lacks version 2 of the GPIO interface, which came with Linux 5.10`,
      );
    case EINVAL:
    case EOPNOTSUPP:
      return new MeshError("UNIMPLEMENTED", `Cannot ${what}: the GPIO chip does not support that`);
    default:
      return new MeshError("UNAVAILABLE", `Cannot ${what}: the kernel says ${getSystemErrorName(-errno)}`);
  }
}

const HOW_TO_BE_ALLOWED =
  "add the user that runs this to the group gpio, and see firmware-notes for the rule that gives the group the device";
