// Every file that a command reads gives the same request in each encoding, and is refused if it is empty.
// Features: all
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join, relative } from "node:path";
import { json } from "node:stream/consumers";
import { commands } from "@pi-controller/cli/commands";
import { sessionStatusSchema } from "@pi-controller/schema";
import { expect, it, onTestFinished } from "vitest";
import { builtInCommands } from "../../../../packages/cli/src/built-in.ts";
import { connectionOf } from "../../../../packages/cli/src/connection/contexts.ts";
import { uploadFile } from "../../../../packages/cli/src/file-transfer.ts";
import { holdsFile } from "../../../../packages/cli/src/input/fields.ts";
import { repositoryRoot } from "../../../../scripts/processes.ts";
import { sample } from "../../../support/sample.ts";
import { validInput } from "../../../support/valid-input.ts";
import { fileWriter, firstRequestOf, flagsOf, NODE, pageFunction, readGenerated } from "./readers.ts";

const crlf = (text: string): string => text.replaceAll("\n", "\r\n");
const ENCODINGS: Readonly<Record<string, (text: string) => Buffer>> = {
  "byte order mark": (text) => Buffer.from(`\uFEFF${text}`),
  CRLF: (text) => Buffer.from(crlf(text)),
  "UTF-16 from PowerShell": (text) => Buffer.from(`\uFEFF${crlf(text)}`, "utf16le"),
  "big-endian UTF-16": (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16(),
};

const PEM = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
const FILES: Readonly<Record<string, string>> = {
  "compose.yaml": "name: a\nservices:\n  a:\n    env_file: a.env\n    volumes: [./$FILE:/a]\n",
  ".env": "FILE=cert.pem\n",
  "a.env": "A=Küche\nB=2\n",
  "home.yaml": "apps:\n- name: a\n  compose: compose.yaml\n",
  "job.yaml": "script: |\n  echo Küche\n  date\n",
  "template.yaml": "name: a\nmanifests: [text.txt]\n",
  "text.txt": "a: Küche\nb: 2\n",
  "cert.pem": PEM,
  "chain.pem": PEM,
  "key.pem": PEM,
  "code.txt": "AAAA-AAAA-AAAA\n",
  "kit.txt": `AGE-SECRET-KEY-1${"A".repeat(58)}\n`,
  "backup.age": "-----BEGIN AGE ENCRYPTED FILE-----\nAAAA\n-----END AGE ENCRYPTED FILE-----\n",
};

/** Command lines in which `@` marks a file. `+` marks one that is read without being named, and `<` standard input. */
const USES: readonly string[] = [
  "apply --file @home.yaml +compose.yaml",
  ...["up", "plan"].flatMap((verb) => [
    `apps ${verb} @compose.yaml +.env +a.env`,
    `apps ${verb} --file @compose.yaml --domain a.example.com --certificate @chain.pem --key @key.pem`,
  ]),
  `apps restore a ${NODE} --yes --kit @kit.txt`,
  "apps set a A --dry-run <text.txt",
  ...["clusters templates apply @template.yaml +text.txt", "clusters templates apply --file @template.yaml"],
  ...["apps packages", "apps"].flatMap((noun) => [
    `${noun} apply @text.txt`,
    `${noun} apply --file @text.txt`,
  ]),
  "run -d --file @job.yaml --secret-file A=@text.txt --secret-file B=@code.txt",
  ...["run -d --script @text.txt", "run -d --file - <job.yaml"],
  "setup --node URL --code-file @code.txt",
  "backups restore @backup.age --node URL --user admin --code-file @code.txt --kit @kit.txt",
  "account recover URL --code-file @code.txt --kit @kit.txt",
];

const EXCEPTIONS: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/^run --input-file$| --data$/, "It is data, and is sent byte for byte"],
  [/^doctor --report$/, "It is written, not read"],
  [/^empty .*\.env$/, "Compose accepts a file without variables"],
  [/^empty job-files.upload$/, "A job's input may be empty"],
];
const isExcepted = (label: string): boolean => EXCEPTIONS.some(([pattern]) => pattern.test(label));

/** Compose reads both kinds of line ends, so an app's files keep theirs. */
const comparable = (request: unknown): string =>
  JSON.stringify(request, (key, value: unknown) =>
    key === "content" ? atob(value as string).replaceAll("\r", "") : value,
  );

async function expectSameInEveryEncoding(
  name: string,
  text: string,
  read: (bytes: Buffer) => Promise<unknown>,
): Promise<void> {
  const expected = comparable(await read(Buffer.from(text)));
  for (const [encoding, encode] of Object.entries(ENCODINGS)) {
    expect(comparable(await read(encode(text))), encoding).toBe(expected);
    if (!isExcepted(`empty ${name}`)) await expect(read(encode("")), encoding).rejects.toThrow("empty");
  }
  await expect(read(Buffer.from(`${text}# Küche\n`, "latin1"))).rejects.toThrow("Save the file as UTF-8");
}

/** For the commands that need no login: runs one against a server that answers only the request for its status. */
async function postedBy(argv: readonly string[]): Promise<unknown> {
  const state = argv[1] === "recover" ? "member" : "unclaimed";
  const status = validInput({ name: "status", input: sessionStatusSchema }, { state, principal: null });
  let posted: Promise<unknown> | undefined;
  const server = createServer((request, response) => {
    if (request.method === "GET") return void response.end(JSON.stringify(status));
    posted = json(request).finally(() => response.writeHead(400).end());
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return firstRequestOf(argv.map((word) => (word === "URL" ? url : word))).catch(
    (error: Error) => posted ?? Promise.reject(error),
  );
}

it("tries every file of every hand-written command", () => {
  const untried = builtInCommands.flatMap(({ flags, name, usage = "" }) => {
    const withFile = Object.entries(flags).filter(([, { help, value }]) =>
      `${value} ${help}`.includes("FILE"),
    );
    return [...withFile.map(([flag]) => `--${flag}`), ...(usage.includes("FILE") ? ["@"] : [])]
      .filter((word) => !USES.some((use) => use.startsWith(`${name} `) && use.includes(word)))
      .map((word) => `${name} ${word}`);
  });

  expect(untried.filter((label) => !isExcepted(label))).toEqual([]);
});

it.each(USES.flatMap((use) => [...use.matchAll(/[@+<](\S+)/g)].map(([, name = ""]) => [name, use] as const)))(
  "reads %s in every encoding for pictl %s",
  async (name, use) => {
    const write = fileWriter();
    const [first = ""] = Object.entries(FILES).map(([each, text]) => write(each, text));
    const argv = use
      .split(" ")
      .filter((word) => !/^[+<]/.test(word))
      .map((word) => word.replace("@", `${dirname(first)}/`));

    await expectSameInEveryEncoding(name, FILES[name] ?? "", (bytes) => {
      write(name, bytes);
      return use.includes("URL")
        ? postedBy(argv)
        : firstRequestOf(argv, use.includes("<") ? bytes : undefined);
    });
  },
);

it.each(sample(commands, 10))("reads the --file of $name in every encoding", async (command) => {
  const write = fileWriter();

  await expectSameInEveryEncoding("a", "a: |\n  Küche\n  b\n", (bytes) =>
    readGenerated(command, ["-f", write("a", bytes)]),
  );
});

const fileFields = commands.flatMap((command) =>
  flagsOf(command)
    .filter(holdsFile)
    .map(({ flag }) => ({ command, flag })),
);

it.each(fileFields)(
  "reads the file that $flag of $command.name names in every encoding",
  async ({ command, flag }) => {
    const write = fileWriter();

    await expectSameInEveryEncoding(flag, "A=Küche\nB=2\n", async (bytes) => {
      const input = await readGenerated(command, [`--${flag}`, relative(".", write("content", bytes))]);
      expect(await readGenerated(command, ["-f", write("input.yaml", `${flag}: content`)])).toEqual(input);
      return input;
    });
  },
);

it.each(commands.filter(({ maxBytes, name }) => maxBytes !== undefined && !isExcepted(`empty ${name}`)))(
  "refuses an empty file for $name",
  async (command) => {
    const client = { upload: () => Promise.reject(new Error("It was sent")) };

    await expect(uploadFile(client, command, { fileName: fileWriter()("a", "") })).rejects.toThrow(
      "is empty",
    );
  },
);

it("reads PICTL_CA_FILE in every encoding", async () => {
  const write = fileWriter();
  const env = { PICTL_URL: "https://pi.invalid", PICTL_TOKEN: "a" };

  await expectSameInEveryEncoding("ca", PEM, (bytes) =>
    connectionOf({ ...env, PICTL_CA_FILE: write("ca", bytes) }, undefined),
  );
});

it("refuses a binary secret, which decoding would damage", async () => {
  const path = fileWriter()("key.der", Buffer.from([0x30, 0x82, 0x04, 0xa4]));

  await expect(firstRequestOf(["run", "-d", `--secret-file=A=${path}`, "--", "ls"])).rejects.toThrow(
    "not a text file",
  );
});

it("reads a text file in every encoding in the page", async () => {
  const read = await pageFunction("forms/text-file.ts", "readTextFile");

  await expectSameInEveryEncoding("a", "a: Küche\n", async (bytes) =>
    read(new File([new Uint8Array(bytes)], "a")),
  );
});

it("reads an app's .env in every encoding in the page", async () => {
  const withFile = await pageFunction("apps/compose/edit/draft-files.ts", "withFile");
  const draft = { composeFiles: ["compose.yaml"], files: [], secretFiles: [] };

  await expectSameInEveryEncoding(".env", "A=Küche\n", async (bytes) =>
    withFile(draft, { path: ".env", content: bytes.toString("base64") }),
  );
});

it("has no form that reads a file as UTF-8 only", () => {
  const sources = globSync(join(repositoryRoot, "ui/src/**/*.{ts,tsx}"));

  expect(sources.filter((path) => /file\??\.text\(\)|readAsText/i.test(readFileSync(path, "utf8")))).toEqual(
    [],
  );
});
