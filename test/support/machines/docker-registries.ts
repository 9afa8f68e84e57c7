import { generateKeyPairSync, sign, X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { waitFor } from "../wait.ts";
import type { Machine } from "./machine.ts";

/** Speaks plain HTTP and demands a token that anybody gets, as Docker Hub does. It is also Docker's mirror of the Hub. */
export const PUBLIC_REGISTRY = "127.0.0.1:5001";
/** Has the same images, its own certificate, and the user `anna` with the password `secret`. Only Docker's proxy reaches it. */
export const PRIVATE_REGISTRY = "registry.test:5002";
/** The only repository that the token is good for. */
export const NOTE = `${PUBLIC_REGISTRY}/library/note`;

/** The content of /etc/docker/daemon.json for these registries. */
export const DAEMON_SETTINGS = JSON.stringify({
  "registry-mirrors": [`http://${PUBLIC_REGISTRY}`],
  proxies: { "https-proxy": "http://docker:tunnel@127.0.0.1:5004" },
});

const FOLDER = "/srv/registries";
const COMMON = `version: 0.1\nstorage: { filesystem: { rootdirectory: ${FOLDER}/images } }\n`;
const FILES = {
  "public.yaml": `${COMMON}http: { addr: "${PUBLIC_REGISTRY}" }
auth: { token: { realm: "http://127.0.0.1:5003/token", service: test, issuer: test, rootcertbundle: ${FOLDER}/ca.crt } }`,
  "private.yaml": `${COMMON}http: { addr: "127.0.0.1:5002", tls: { certificate: ${FOLDER}/ca.crt, key: ${FOLDER}/key.pem } }
auth: { htpasswd: { realm: test, path: ${FOLDER}/users } }`,
  "proxy.cjs": `require("http").createServer().on("connect", ({ headers, url }, socket) => {
  socket.on("error", () => {});
  if (url !== "${PRIVATE_REGISTRY}" || headers["proxy-authorization"] !== "Basic " + btoa("docker:tunnel"))
    return socket.end("HTTP/1.1 403 Forbidden\\r\\n\\r\\n");
  socket.write("HTTP/1.1 200 OK\\r\\n\\r\\n");
  socket.pipe(require("net").connect(5002, "127.0.0.1").on("error", () => socket.destroy())).pipe(socket);
}).listen(5004, "127.0.0.1");`,
};

/**
 * Starts Debian's registry twice on a machine, as `registry-public.service` and `registry-private.service`.
 *
 * @param node the path of Node on the machine
 */
export async function startRegistries(machine: Machine, node: string): Promise<void> {
  const path = (name: string): string => machine.path(`${FOLDER}/${name}`);
  const shell = (script: string) => machine.run(["sh", "-ec", `cd ${FOLDER}; ${script}`]);
  mkdirSync(path("www"), { recursive: true });
  for (const [name, text] of Object.entries(FILES)) writeFileSync(path(name), text);
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2_048 });
  writeFileSync(path("key.pem"), privateKey.export({ type: "pkcs8", format: "pem" }));
  await shell(`openssl req -x509 -key key.pem -out ca.crt -subj /CN=test -addext subjectAltName=DNS:registry.test
    install -D ca.crt /etc/docker/certs.d/${PRIVATE_REGISTRY}/ca.crt
    perl -e 'print "anna:", crypt("secret", q($2b$04$abcdefghijklmnopqrstuu)), "\\n"' > users`);
  const certificate = new X509Certificate(readFileSync(path("ca.crt")));
  const access = [{ type: "repository", name: "library/note", actions: ["pull", "push"] }];
  const claims = [
    { alg: "RS256", typ: "JWT", x5c: [certificate.raw.toString("base64")] },
    { iss: "test", aud: "test", exp: Math.floor(Date.now() / 1_000) + 86_400, access },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const token = `${claims}.${sign("sha256", Buffer.from(claims), privateKey).toString("base64url")}`;
  writeFileSync(path("www/token"), JSON.stringify({ token }));
  await shell(`for name in public private; do systemd-run --unit=registry-$name docker-registry serve $PWD/$name.yaml; done
    systemd-run busybox httpd -f -p 127.0.0.1:5003 -h $PWD/www
    systemd-run ${node} $PWD/proxy.cjs`);
  await waitFor("the registries", async () => (await shell("ss -Hltn")).match(/:500[1-4] /g)?.length === 4);
}

/** Publishes an image of one file under a tag of `NOTE`, and leaves no copy in Docker. @param flags for `docker import` */
export async function pushNote(machine: Machine, tag: string, content: string, flags = ""): Promise<void> {
  const script = `cd "$(mktemp -d)"; echo ${content} > file
    tar -c file | docker import ${flags} --change='EXPOSE 81 53/udp' - $1; docker push $1; docker image rm $1`;
  await machine.run(["sh", "-ec", script, "sh", `${NOTE}:${tag}`]);
}

/** Publishes a multi-platform image that consists of other tags of `NOTE`. */
export async function pushNoteIndex(machine: Machine, tag: string, ...parts: string[]): Promise<void> {
  const script = 'docker manifest create --insecure "$@"; docker manifest push --insecure --purge $1';
  await machine.run(["sh", "-ec", script, "sh", ...[tag, ...parts].map((name) => `${NOTE}:${name}`)]);
}
