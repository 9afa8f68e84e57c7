import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import type { SourceFile } from "../root-access.ts";

/** Writes a Debian package of Pi-Controller that has control fields but no files. */
export function writePeerPackage(
  folder: string,
  { version, processor, name = "pi-controller" }: PackageOptions,
): SourceFile {
  const architecture = processor === "arm64" ? "arm64" : "amd64";
  const control = `Package: ${name}\nVersion: ${version}\nArchitecture: ${architecture}\nDescription: none\n`;
  const content = Buffer.concat([
    Buffer.from("!<arch>\n"),
    member("debian-binary", Buffer.from("2.0\n")),
    member("control.tar.zst", zstdCompressSync(archive("./control", control))),
    member("data.tar.zst", zstdCompressSync(Buffer.alloc(1_024))),
  ]);
  const path = join(folder, `${name}_${version}_${architecture}.deb`);
  writeFileSync(path, content);
  return { path, sha256: createHash("sha256").update(content).digest("hex") };
}

export interface PackageOptions {
  readonly version: string;
  /** As in `process.arch`. */
  readonly processor: string;
  readonly name?: string;
}

/** One file of an ar(5) archive. */
function member(name: string, content: Buffer): Buffer {
  const head = `${name.padEnd(16)}${"0".padEnd(12)}${"0".padEnd(6)}${"0".padEnd(6)}${"100644".padEnd(8)}`;
  return Buffer.concat([
    Buffer.from(`${head}${String(content.length).padEnd(10)}\`\n`),
    content,
    Buffer.alloc(content.length % 2, "\n"),
  ]);
}

/** A tar(5) archive of one file. */
function archive(name: string, text: string): Buffer {
  const header = Buffer.alloc(512);
  header.write(name, 0);
  header.write("0000644\0" + "0000000\0".repeat(2), 100);
  header.write(`${text.length.toString(8).padStart(11, "0")}\0${"0".repeat(11)}\0${" ".repeat(8)}0`, 124);
  header.write("ustar", 257);
  header.write("00", 263);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, "0")}\0 `, 148);
  const blocks = Buffer.alloc(Math.ceil(text.length / 512) * 512 + 1_024);
  blocks.write(text);
  return Buffer.concat([header, blocks]);
}
