import { CommandError, inRange, toCommandError } from "../command-error.ts";
import { thirdParameter } from "../frames.ts";
import type { Session } from "../session.ts";
import type { Context, Handlers, SpiSettings } from "./context.ts";

/** pigpio's limits. */
const SPEEDS_HZ = [32_000, 125_000_000] as const;
const MAX_FLAGS = 1 << 22;
/** The size of spidev's buffer. */
const MAX_TRANSFER_BYTES = 4_096;

/** Source: pigpio.h, "spiOpen". Bit order and word size apply only to the auxiliary bus, which Linux calls SPI1. */
const FLAGS = { mode: 0x3, selectHigh: 0x1c, auxiliary: 0x100, threeWire: 0x200, lsbFirst: 0xc000 };
const WORD_SIZE = { shift: 16, mask: 0x3f };

export const spiCommands: Handlers = {
  async SPIO(request, session, { spi, options }) {
    const flags = inRange(thirdParameter(request), [0, MAX_FLAGS], "BAD_FLAGS", "flags");
    const device = `spi-${(flags & FLAGS.auxiliary) === 0 ? 0 : 1}.${request.p1}`;
    if (!options.devices.includes(device))
      throw new CommandError("BAD_SPI_CHANNEL", `${device} is not in --devices`);
    const settings = settingsOf(inRange(request.p2, SPEEDS_HZ, "BAD_SPI_SPEED", "speed"), flags);
    return spi.open(session, device, settings).catch((error: unknown) => {
      throw toCommandError(error, "SPI_OPEN_FAILED");
    });
  },
  SPIC: ({ p1: handle }, _session, { spi }) => spi.close(handle),
  SPIR: ({ p1, p2 }, session, context) => transfer(p1, Buffer.alloc(count(p2)), session, context),
  SPIW: async ({ p1, extension }, session, context) =>
    (await transfer(p1, extension, session, context)).length,
  SPIX: ({ p1, extension }, session, context) => transfer(p1, extension, session, context),
};

function settingsOf(speedHz: number, flags: number): SpiSettings {
  const isAuxiliary = (flags & FLAGS.auxiliary) !== 0;
  if ((flags & (FLAGS.selectHigh | (isAuxiliary ? FLAGS.lsbFirst : FLAGS.threeWire))) !== 0) {
    throw new CommandError(
      "BAD_FLAGS",
      "Active-high chip select, three-wire mode and LSB-first order are not supported",
    );
  }
  const bitsPerWord = (isAuxiliary && (flags >> WORD_SIZE.shift) & WORD_SIZE.mask) || 8;
  if (bitsPerWord !== 8 && bitsPerWord !== 16)
    throw new CommandError("BAD_FLAGS", "Words must have 8 or 16 bits");
  return { mode: (flags & FLAGS.mode) as SpiSettings["mode"], speedHz, bitsPerWord };
}

/** @returns the bytes that were received */
async function transfer(
  handle: number,
  bytes: Buffer,
  session: Session,
  { node, spi }: Context,
): Promise<readonly number[]> {
  spi.check(handle);
  if (count(bytes.length) === 0) return [];
  try {
    const [received] = await spi.transact(session, handle, (grant, settings) =>
      node.channel.spi(grant, { ...settings, transfers: [{ bytes: [...bytes] }] }),
    );
    return received ?? [];
  } catch (error) {
    throw toCommandError(error, "SPI_XFER_FAILED");
  }
}

function count(value: number): number {
  return inRange(value, [0, MAX_TRANSFER_BYTES], "BAD_SPI_COUNT", "number of bytes");
}
