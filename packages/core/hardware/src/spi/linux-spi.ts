import { MeshError } from "@pi-controller/schema";
import { LazyDeviceFile } from "../device-queue.ts";
import { interfaceSwitch } from "../interface-switch.ts";
import { deviceError, loadNativePart } from "../native-part.ts";
import { checkWholeWords, noSuchDevice, type SpiDriver, type SpiSettings } from "./spi-driver.ts";

export interface LinuxSpiOptions {
  /** Bus and chip select of each header device, such as `0.0`. */
  readonly devices: readonly string[];
}

/** SPI through `/dev/spidevB.C`, using the npm package spi-device, which is loaded on first use. */
export function linuxSpi(options: LinuxSpiOptions): SpiDriver {
  const keptOpen = (name: string) =>
    new LazyDeviceFile({ open: () => opened(name), close: (open) => completed((done) => open.close(done)) });
  const devices = new Map(options.devices.map((name) => [name, keptOpen(name)]));

  return {
    devices: () => [...devices.keys()],

    async transact(device, settings, transfers) {
      const kept = devices.get(device);
      if (kept === undefined) throw noSuchDevice(device);
      checkWholeWords(settings, transfers);
      return kept.run(async () => {
        try {
          const open = await kept.handle();
          const { mode, bitsPerWord, speedHz: maxSpeedHz } = settings;
          // Words are in host byte order in memory, but big-endian on the wire.
          const swap = bitsPerWord === 16;
          const message = transfers.map((bytes) => {
            const sendBuffer = Buffer.from(bytes);
            if (swap) sendBuffer.swap16();
            return { sendBuffer, receiveBuffer: Buffer.alloc(bytes.length), byteLength: bytes.length };
          });
          await completed((done) => open.setOptions({ mode, bitsPerWord, maxSpeedHz }, done));
          await completed((done) => open.transfer(message, done));
          return message.map(({ receiveBuffer }) => [...(swap ? receiveBuffer.swap16() : receiveBuffer)]);
        } catch (error) {
          await kept.close();
          throw spiError(error, device, settings);
        }
      });
    },

    async stop() {
      await Promise.all([...devices.values()].map((device) => device.stop()));
    },
  };
}

/** Opens without options, because spi-device 3.1 leaks the file if it rejects one. */
async function opened(device: string): Promise<NativeSpiDevice> {
  const [bus, chipSelect] = device.split(".").map(Number);
  const spi = loadNativePart("spi-device", "SPI") as NativeSpi;
  let open: NativeSpiDevice | undefined;
  await completed((done) => {
    open = spi.open(bus ?? 0, chipSelect ?? 0, done);
  });
  if (open === undefined) throw new MeshError("UNAVAILABLE", `Could not open SPI device ${device}`);
  return open;
}

function completed(call: (done: Done) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    call((error) => {
      if (error === null || error === undefined) resolve();
      else reject(error);
    });
  });
}

type Done = (error: Error | null | undefined) => void;

/** The subset of spi-device 3 that we use. */
export interface NativeSpiDevice {
  transfer(message: readonly NativeSpiTransfer[], done: Done): void;
  setOptions(options: NativeSpiOptions, done: Done): void;
  close(done: Done): void;
}

export interface NativeSpiTransfer {
  readonly sendBuffer: Buffer;
  readonly receiveBuffer: Buffer;
  readonly byteLength: number;
}

export interface NativeSpiOptions {
  readonly mode: 0 | 1 | 2 | 3;
  readonly bitsPerWord: number;
  readonly maxSpeedHz: number;
}

export interface NativeSpi {
  open(bus: number, chipSelect: number, done: Done): NativeSpiDevice;
}

/** @returns the kernel error as a MeshError (Linux, drivers/spi/spidev.c) */
function spiError(error: unknown, device: string, settings: SpiSettings): MeshError {
  return deviceError(error, (code) => {
    switch (code) {
      case "ENOENT":
      case "ENODEV":
      case "ENXIO":
        return [
          "NOT_FOUND",
          `SPI device ${device} not found: /dev/spidev${device} is missing. To turn on SPI, ${interfaceSwitch("spi")}, or set dtparam=spi=on in config.txt. If it is on, a sensor's driver may have this device`,
          "guides/interfaces#turn-an-interface-on",
        ];
      case "EACCES":
      case "EPERM":
        return [
          "PERMISSION_DENIED",
          `No permission to use /dev/spidev${device}: add the user to the group spi (sudo usermod -aG spi USER)`,
        ];
      case "EMSGSIZE":
        return [
          "OUT_OF_RANGE",
          "The transaction's transfers exceed the kernel's total limit: 4096 bytes, unless spidev.bufsiz on the kernel command line raises it",
        ];
      case "EINVAL":
        return [
          "OUT_OF_RANGE",
          `The controller of SPI device ${device} does not support mode ${settings.mode} with ${settings.bitsPerWord}-bit words at ${settings.speedHz} Hz`,
        ];
      case "EBUSY":
        return ["FAILED_PRECONDITION", `Another process is using SPI device ${device}`];
      default:
        return ["UNAVAILABLE", `A transfer with SPI device ${device} failed: ${code || "unknown"}`];
    }
  });
}
