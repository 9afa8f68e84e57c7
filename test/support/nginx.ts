import { execFileSync, spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "../../scripts/processes.ts";
import { statusByHttps } from "./https-status.ts";
import type { Cleanup } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

/** Starts nginx in front of a peer, as docs/guides/proxies.md says: at `/`, and under `/pi/`. @param more further directives of its server */
export async function startNginx(cleanup: Cleanup, peerUrl: string, port: number, more = ""): Promise<void> {
  const directory = cleanup.temporaryDirectory();
  const [key, certificate] = ["key.pem", "certificate.pem"].map((name) => join(directory, name));
  const request = ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=proxy"];
  execFileSync("openssl", [...request, "-keyout", `${key}`, "-out", `${certificate}`], { stdio: "pipe" });
  const documented = readFileSync(join(repositoryRoot, "docs/guides/proxies.md"), "utf8");
  const [atRoot = "", underPath = ""] = Array.from(
    documented.matchAll(/```nginx\n(.*?)```/gs),
    ([, lines]) => lines,
  );
  // The page shows the other lines once.
  const locations = [atRoot, underPath + atRoot.replace(/^location.*\n.*proxy_pass.*\n/, "")];
  const server = `listen 127.0.0.1:${port} ssl;
    ssl_certificate ${certificate};
    ssl_certificate_key ${key};
    ${more}
    ${locations.join("\n").replaceAll("http://127.0.0.1:8080", peerUrl)}`;
  await runNginx(cleanup, port, server);
}

/** Starts nginx with the directives of one `server` block, and waits until that serves `/` by HTTPS on `port`. */
export async function runNginx(cleanup: Cleanup, port: number, server: string): Promise<void> {
  const directory = cleanup.temporaryDirectory();
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    .map((kind) => `${kind}_temp_path ${join(directory, kind)};`)
    .join("\n");
  const configuration = join(directory, "nginx.conf");
  writeFileSync(
    configuration,
    `daemon off; master_process off; pid ${join(directory, "pid")}; error_log stderr; events {}
http {
  access_log off;
  ${temporary}
  server {
    ${server}
  }
}
`,
  );
  const nginx = spawn("nginx", ["-p", directory, "-e", "stderr", "-c", configuration], { stdio: "ignore" });
  cleanup.add(() => nginx.kill());
  const url = `https://127.0.0.1:${port}`;
  await waitFor("nginx", async () => (await statusByHttps(url)) === 200);
}
