import { hash } from "node:crypto";
import { type SelfReportSigner, SIGNATURE_BYTES } from "@pi-controller/mesh";
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import { ByteReader, ByteWriter } from "./bytes.ts";
import { MAX_NODES } from "./metrics-budget.ts";
import { MAX_SAMPLE_BYTES } from "./metrics-codec.ts";

/**
 * Orders a node's samples. Timestamps are not used, because clocks can be wrong or set back. The node chooses
 * both numbers itself, so inflating them harms only its own values.
 */
export interface SampleVersion {
  /** Increases with every start of the node. */
  readonly bootEpoch: number;
  /** Increases with every signed sample. */
  readonly sequence: number;
}

/** Exclusive upper bound for both numbers, as in membership. */
export const VERSION_LIMIT = 2 ** 48;

/** A node's sample, which other peers can verify and relay. */
export interface SignedSample {
  readonly node: NodeId;
  readonly version: SampleVersion;
  /** The exact bytes from the node's `encodeSample`. Signed data is never re-encoded. */
  readonly body: Uint8Array;
  readonly signature: Uint8Array;
}

/** Domain separation from other signatures made with the same key. */
const DOMAIN = "pi-controller/metrics/sample/1";

export function isNewer(one: SampleVersion, other: SampleVersion): boolean {
  return one.bootEpoch === other.bootEpoch ? one.sequence > other.sequence : one.bootEpoch > other.bootEpoch;
}

export function signSample(
  signer: SelfReportSigner,
  node: NodeId,
  version: SampleVersion,
  body: Uint8Array,
): SignedSample {
  return { node, version, body, signature: signer.sign(signedBytes(node, version, body)) };
}

/** Whether the sample was signed by the node that it describes. */
export function isGenuine(
  signer: SelfReportSigner,
  { node, version, body, signature }: SignedSample,
): boolean {
  return signer.verify(node, signedBytes(node, version, body), signature);
}

/** Only the last field can contain a line break. */
function signedBytes(node: NodeId, { bootEpoch, sequence }: SampleVersion, body: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from(`${[DOMAIN, node, bootEpoch, sequence].join("\n")}\n`), body]);
}

/** A compact node id for comparisons between peers. See `shortIdOf`. */
export type ShortId = number;

/** The version of the newest sample that a peer has from one node. */
export interface HeldVersion {
  readonly short: ShortId;
  readonly version: SampleVersion;
}

/** A sample in transit. Its age is reported by the relaying peers and is not signed. */
export interface CarriedSample extends SignedSample {
  /** Its age when it was sent, in ms. */
  readonly ageMs: number;
}

export interface ComparisonAnswer {
  /** The nodes for which the requester has newer samples, which it may then send. */
  readonly wanted: readonly ShortId[];
  /** The samples that the requester lacks. */
  readonly samples: readonly CarriedSample[];
}

const FORMAT = 1;
const MAX_NODE_ID_BYTES = 128;
/** About 30 years, longer than any uptime. */
const MAX_AGE_MS = 1e12;
/** A short id and two varints of at most 7 bytes each. */
const MAX_VERSION_BYTES = 6 + 2 * 7;
const MAX_COMPARISON_BYTES = 8 + MAX_NODES * MAX_VERSION_BYTES;
/** Limit on the samples in one message; the rest follow in the next. Fits 3,000 typical ones. */
const MAX_SAMPLES_BYTES = 2 ** 20;
export const MAX_ANSWER_BYTES = 16 + MAX_NODES * 6 + MAX_SAMPLES_BYTES;

/**
 * 48 bits instead of 52 characters. Colliding nodes are distinguished only in the samples themselves. A
 * collision merely causes a redundant transfer of their newer samples, so forging one gains nothing.
 */
export function shortIdOf(node: NodeId): ShortId {
  return hash("sha256", node, "buffer").readUIntBE(0, 6);
}

/** @param held at most `MAX_NODES` */
export function encodeComparison(held: readonly HeldVersion[]): Uint8Array {
  const writer = new ByteWriter();
  writer.number(FORMAT);
  writer.number(held.length);
  for (const { short, version } of held) {
    writer.number48(short);
    writer.number(version.bootEpoch);
    writer.number(version.sequence);
  }
  return writer.finish();
}

/** @throws MeshError INVALID_ARGUMENT, naming the problem */
export function decodeComparison(payload: Uint8Array): HeldVersion[] {
  const reader = readerOf(payload, "metrics comparison", MAX_COMPARISON_BYTES);
  const held: HeldVersion[] = [];
  for (let count = reader.number("count", MAX_NODES); count > 0; count--) {
    held.push({ short: reader.number48("node"), version: versionFrom(reader) });
  }
  reader.end();
  return held;
}

/** Omits samples that do not fit. */
export function encodeAnswer({ wanted, samples }: ComparisonAnswer): Uint8Array {
  const writer = new ByteWriter();
  writer.number(FORMAT);
  writer.number(wanted.length);
  for (const short of wanted) writer.number48(short);
  writeSamples(writer, samples);
  return writer.finish();
}

/** @throws MeshError INVALID_ARGUMENT, naming the problem */
export function decodeAnswer(payload: Uint8Array): ComparisonAnswer {
  const reader = readerOf(payload, "response to a metrics comparison", MAX_ANSWER_BYTES);
  const wanted: ShortId[] = [];
  for (let count = reader.number("wanted", MAX_NODES); count > 0; count--) {
    wanted.push(reader.number48("wanted"));
  }
  const samples = readSamples(reader);
  reader.end();
  return { wanted, samples };
}

/** Omits samples that do not fit. */
export function encodePush(samples: readonly CarriedSample[]): Uint8Array {
  const writer = new ByteWriter();
  writer.number(FORMAT);
  writeSamples(writer, samples);
  return writer.finish();
}

/** @throws MeshError INVALID_ARGUMENT, naming the problem */
export function decodePush(payload: Uint8Array): CarriedSample[] {
  const reader = readerOf(payload, "metrics push", MAX_ANSWER_BYTES);
  const samples = readSamples(reader);
  reader.end();
  return samples;
}

/** Each sample is preceded by 1, and the list ends with 0. */
function writeSamples(writer: ByteWriter, samples: readonly CarriedSample[]): void {
  const end = writer.length + MAX_SAMPLES_BYTES;
  const largest = MAX_NODE_ID_BYTES + MAX_SAMPLE_BYTES + SIGNATURE_BYTES + 4 * 8;
  for (const { node, version, ageMs, signature, body } of samples) {
    if (writer.length + largest > end) break;
    const id = Buffer.from(node);
    writer.number(1);
    writer.number(id.byteLength);
    writer.bytes(id);
    writer.number(version.bootEpoch);
    writer.number(version.sequence);
    writer.number(Math.min(Math.ceil(ageMs), MAX_AGE_MS));
    writer.bytes(signature);
    writer.number(body.byteLength);
    writer.bytes(body);
  }
  writer.number(0);
}

/** Accepts at most one sample per node, so that a peer cannot make others verify thousands of its own. */
function readSamples(reader: ByteReader): CarriedSample[] {
  const samples = new Map<NodeId, CarriedSample>();
  while (reader.number("more", 1) === 1) {
    const id = reader.bytes("node", reader.number("node", MAX_NODE_ID_BYTES));
    const node = nodeIdSchema.safeParse(Buffer.from(id).toString("latin1"));
    if (!node.success)
      throw new MeshError("INVALID_ARGUMENT", "Invalid metrics sample: node: not a valid node id");
    if (samples.has(node.data)) {
      throw new MeshError("INVALID_ARGUMENT", "Invalid metrics sample: node: appears more than once");
    }
    samples.set(node.data, {
      node: node.data,
      version: versionFrom(reader),
      ageMs: reader.number("ageMs", MAX_AGE_MS),
      signature: reader.bytes("signature", SIGNATURE_BYTES),
      body: reader.bytes("body", reader.number("body", MAX_SAMPLE_BYTES)),
    });
  }
  return [...samples.values()];
}

function versionFrom(reader: ByteReader): SampleVersion {
  return {
    bootEpoch: reader.number("bootEpoch", VERSION_LIMIT - 1),
    sequence: reader.number("sequence", VERSION_LIMIT - 1),
  };
}

/** Oversized input is not parsed, because parsing costs many times its size. */
function readerOf(payload: Uint8Array, what: string, maximumBytes: number): ByteReader {
  if (payload.byteLength > maximumBytes) {
    throw new MeshError("INVALID_ARGUMENT", `Invalid ${what}: it has more than ${maximumBytes} bytes`);
  }
  const reader = new ByteReader(payload, what);
  const format = reader.number("format", 127);
  if (format !== FORMAT)
    throw new MeshError("INVALID_ARGUMENT", `Invalid ${what}: unsupported format ${format}`);
  return reader;
}
