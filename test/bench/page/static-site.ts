import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../support/free-ports.ts";
import { runNginx } from "../../support/nginx.ts";
import type { Cleanup } from "../../support/peer-process.ts";

const HOST = "static.local";
const HEAD = '<!doctype html><meta charset="latin1"><link rel="icon" href="data:,"><!--';
/** The same code times this tile and ours. */
const TAIL = '--><p class="device-tile"><button role="switch">On</button>';

/** Starts nginx with TLS and HTTP/2. Like a peer, it has a P-256 certificate from a private root. */
export async function startStaticSite(cleanup: Cleanup) {
  const directory = cleanup.temporaryDirectory();
  const issue = (name: string, flags: string) => {
    const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
    const args = `req -x509 ${key} -days 2 -subj /CN=${name} -out ${name}.pem ${flags}`;
    execFileSync("openssl", args.split(" "), { cwd: directory, stdio: "pipe" });
  };
  issue("root", "-addext keyUsage=keyCertSign");
  issue(
    "site",
    `-CA root.pem -CAkey root.key -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:${HOST}`,
  );
  writeFileSync(join(directory, "index.html"), "");
  const port = await freePort();
  const server = `listen 127.0.0.1:${port} ssl http2;
    ssl_protocols TLSv1.3;
    ssl_certificate ${join(directory, "site.pem")};
    ssl_certificate_key ${join(directory, "site.key")};
    types { text/html html; }
    root ${directory};`;
  await runNginx(cleanup, port, server);
  return {
    host: HOST,
    port,
    root: readFileSync(join(directory, "root.pem"), "utf8"),
    /** Writes a page of that size: a comment of random bytes, and then one tile. @returns its name */
    fileOf(bytes: number): string {
      const name = `${bytes}.html`;
      // `>` could end the comment.
      const filler = randomBytes(bytes - HEAD.length - TAIL.length)
        .toString("latin1")
        .replaceAll(">", "<");
      writeFileSync(join(directory, name), HEAD + filler + TAIL, "latin1");
      return name;
    },
  };
}
