// A small web app that runs in a container. It keeps notes in Valkey, and one uploaded file in a folder.
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { createReadStream, createWriteStream, existsSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { WebSocketServer } from "ws";

const UPLOAD = "/uploads/file";
const PAGE = `<!doctype html><title>${process.env.TITLE}</title>
<input aria-label="Note" onchange="socket.send(this.value)">
<input aria-label="File" type="file" onchange="upload(this.files[0])">
<output></output>
<script>
  const show = (text) => (document.querySelector("output").textContent = text);
  const upload = async (body) => show(await (await fetch("/file", { method: "PUT", body })).text());
  const socket = new WebSocket("wss://" + location.host);
  socket.onmessage = ({ data }) => show(data);
</script>`;

async function database(...command: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)("valkey-cli", ["-e", "-h", "db", ...command]);
  return stdout.trim();
}

async function addNote(note: string): Promise<string> {
  await database("rpush", "notes", note);
  return `Saved ${note}`;
}

async function digestOfUpload(): Promise<string> {
  if (!existsSync(UPLOAD)) return "none";
  const digest = createHash("sha256");
  await pipeline(createReadStream(UPLOAD), digest);
  return digest.digest("hex");
}

async function answer(request: IncomingMessage, response: ServerResponse): Promise<string> {
  switch (`${request.method} ${request.url}`) {
    case "GET /title":
      return process.env.TITLE ?? "";
    case "GET /notes":
      return database("lrange", "notes", "0", "-1");
    case "POST /notes":
      return addNote(await text(request));
    case "GET /file":
      return digestOfUpload();
    case "PUT /file":
      await pipeline(request, createWriteStream(UPLOAD, { flush: true }));
      return digestOfUpload();
    case "GET /cookies":
      return request.headers.cookie ?? "";
    default:
      response.setHeader("content-type", "text/html");
      return PAGE;
  }
}

// Many real apps log their password like this.
console.log(`Connecting to valkey://default:${process.env.VALKEYCLI_AUTH}@db`);
process.on("SIGTERM", () => process.exit(0));
const server = createServer((request, response) => {
  answer(request, response).then(
    (body) => response.end(body),
    () => response.writeHead(503).end(),
  );
}).listen(3000);
new WebSocketServer({ server }).on("connection", (socket) => {
  socket.send("Connected");
  socket.on("message", (note: Buffer) => void addNote(note.toString()).then((saved) => socket.send(saved)));
});
