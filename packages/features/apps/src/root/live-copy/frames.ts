// The stream of one pass. A frame has two 32-bit lengths, a message in JSON, and a body.
import type { Readable } from "node:stream";
import * as z from "zod";
import { isPartName, isRelativePath } from "../app-data.ts";
import { ByteReader } from "./byte-reader.ts";

const MAX_FRAME_BYTES = 4 * 1_024 ** 2;

const path = z.string().refine(isRelativePath);
/** Other characters would become dots or slashes when they are turned into bytes. */
const entry = path.refine((text) => Buffer.from(text, "latin1").toString("latin1") === text);
const count = z.int().min(0);

const messageSchema = z.discriminatedUnion("kind", [
  // The frames up to `end` belong to this part.
  z.object({ kind: z.literal("part"), name: z.string().refine(isPartName), excluded: z.array(path) }),
  // A piece of an archive. An empty one ends it.
  z.object({ kind: z.literal("tar") }),
  // A large file is followed by its changed blocks, and then by its tar header.
  z.object({ kind: z.literal("large"), id: count, size: count }),
  z.object({ kind: z.literal("block"), offset: count }),
  z.object({ kind: z.literal("header") }),
  // Takes a large file by its id, or an entry of the first pass by its path.
  z.object({ kind: z.literal("reuse"), from: z.union([count, entry]), to: entry, isLinked: z.boolean() }),
  z.object({ kind: z.literal("end"), digest: z.string().optional() }),
  z.object({ kind: z.literal("done") }),
]);

export type Message = z.infer<typeof messageSchema>;
export type Frame = Message & { readonly body: Buffer };
/** Resolves once the body's buffer may be used again. */
export type Send = (message: Message, body?: Buffer) => Promise<void>;

/** The start of a frame, which its body must follow. */
export function encodeHead(message: Message, bodyBytes: number): Buffer {
  const json = Buffer.from(JSON.stringify(message));
  const head = Buffer.concat([Buffer.alloc(8), json]);
  head.writeUInt32BE(json.length, 0);
  head.writeUInt32BE(bodyBytes, 4);
  return head;
}

export class FrameReader {
  readonly #bytes: ByteReader;

  constructor(stream: Readable) {
    this.#bytes = new ByteReader(stream);
  }

  /** The body is valid only until the next call. @throws Error if the stream ends, or the frame is invalid or of another kind */
  async read<Kind extends Frame["kind"]>(...kinds: Kind[]): Promise<Extract<Frame, { kind: Kind }>> {
    const lengths = await this.#bytes.take(8);
    const [json, body] = [lengths.readUInt32BE(0), lengths.readUInt32BE(4)];
    if (json + body > MAX_FRAME_BYTES) throw new Error("a frame is too large");
    const message = messageSchema.safeParse(JSON.parse((await this.#bytes.take(json)).toString())).data;
    if (!kinds.some((kind) => kind === message?.kind)) throw new Error("a frame is invalid");
    return { ...message, body: await this.#bytes.take(body) } as Extract<Frame, { kind: Kind }>;
  }

  /** Waits for the end of the stream, because closing it earlier would fail the sender. */
  async finish(): Promise<void> {
    if (!(await this.#bytes.isAtEnd())) throw new Error("the stream goes on after its end");
  }
}
