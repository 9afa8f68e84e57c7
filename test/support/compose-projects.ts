// Generates Compose projects that reach their files in every way that Compose knows, saved as different editors save them.
import { pick, type Random, randomInteger } from "@pi-controller/runtime";

export interface GeneratedProject {
  readonly files: Map<string, { readonly text: string; readonly mode: number }>;
  /** The files that Compose itself needs. */
  readonly parsed: string[];
}

const MODES = [0o644, 0o644, 0o600, 0o640, 0o400, 0o444, 0o666, 0o755, 0o700, 0o750];
const crlf = (text: string): string => text.replaceAll("\n", "\r\n");
export const EDITORS: Readonly<Record<string, (text: string) => string | Uint8Array>> = {
  Linux: (text) => text,
  Notepad: crlf,
  "Notepad with a byte order mark": (text) => `\uFEFF${crlf(text)}`,
  PowerShell: (text) => Buffer.from(`\uFEFF${crlf(text)}`, "utf16le"),
  "an old Mac": (text) => text.replaceAll("\n", "\r"),
  "an editor that adds no last line break": (text) => text.trimEnd(),
};

/** What one service needs. Each text is YAML in flow style, unless it says otherwise. */
interface Recipe {
  /** Lines of the service, in block style. */
  readonly service?: string;
  /** Lines of the service in the override file. */
  readonly override?: string;
  readonly top?: readonly ["secrets" | "configs" | "volumes" | "include", string];
  readonly env?: string;
  /** Other files that Compose parses. */
  readonly parsed?: Readonly<Record<string, string>>;
}

/** `N` stands for the service's name. The folder has `N/used`, which should be mounted, and `N/decoy`, which should not. */
const RECIPES: readonly Recipe[] = [
  { service: "volumes: [./N/used:/a]" },
  { service: 'volumes: ["./N/decoy/../used/:/a:ro"]' },
  { service: "volumes: [{ type: bind, source: N/used, target: /a }]" },
  { service: 'volumes: ["$PWD/N/used:/a"]' },
  { service: 'volumes: ["$N_DIR:/a"]', env: "N_DIR=$PWD/N/used" },
  {
    service: `volumes: ["\${N_DIR:-./N/decoy}:/a"]`,
    env: 'export N_BASE="./N" # mine\nN_DIR = $N_BASE/used',
  },
  { service: `volumes: ["\${N_NONE:-\${N_DIR}}/used:/a"]`, env: "N_DIR='./N'" },
  { service: 'volumes: ["$N_MOUNT"]', env: "N_MOUNT=./N/used:/a:ro" },
  { service: 'volumes: [{ type: "$N_TYPE", source: ./N/used, target: /a }]', env: "N_TYPE=bind" },
  { service: "command: \"sh -c 'a &&\nb'\"\nvolumes:\n  - ./N/used:/a" },
  { service: "volumes: [\n./N/used:/a, # it's this one\n]" },
  { service: "x-N: &N { volumes: [./N/used:/a] }\n<<: *N" },
  { service: "profiles: [debug]\nvolumes: [./N/used:/a]" },
  { service: "volumes: [./N/decoy:/a]", override: "volumes: [./N/used:/a]" },
  { service: "volumes: [./N/decoy:/b]", override: "volumes: !override [./N/used:/a]" },
  {
    service: "volumes: [./N/decoy:/a]\nenv_file: N/decoy",
    override: "volumes: !reset []\nenv_file: !reset []",
  },
  { service: "volumes: [./N/decoy:/a]", override: "volumes: [N:/a]", top: ["volumes", "N: {}"] },
  {
    service: "volumes: [N:/a]",
    top: ["volumes", "N: { driver: local, driver_opts: { type: none, o: bind, device: ./N/used } }"],
  },
  {
    service: "volumes: [N:/a]",
    top: ["volumes", 'N: { driver_opts: { type: none, o: bind, device: "$PWD/N/used" } }'],
  },
  { service: "secrets: [N]", top: ["secrets", "N: { file: N/used }, N-other: { file: N/decoy }"] },
  { service: "configs: [{ source: N, target: /a }]", top: ["configs", "N: { file: ./N/used }"] },
  { service: "env_file: [N/vars, { path: N/none, required: false }]", parsed: { "N/vars": "A=1\n" } },
  {
    service: "extends: { file: N/base.yaml, service: b }",
    parsed: {
      "N/base.yaml":
        "services:\n  a: { volumes: [./used:/a] }\n  b: { extends: a }\n  c: { env_file: decoy, volumes: [./decoy:/a] }\n",
    },
  },
  {
    top: ["include", "N/part.yaml"],
    parsed: {
      "N/part.yaml": 'services:\n  N-part: { image: a, volumes: ["./$N_NAME:/a"] }\n',
      "N/.env": "N_NAME=used\n",
    },
  },
  {
    top: ["include", "{ path: N.yaml, project_directory: N }"],
    env: "N_DIR=$PWD/N/used",
    parsed: { "N.yaml": 'services:\n  N-part: { image: a, volumes: ["$N_DIR:/a"] }\n' },
  },
];

/** @param index makes successive projects use every recipe */
export function generateProject(random: Random, index: number): GeneratedProject {
  const project: GeneratedProject = { files: new Map(), parsed: [] };
  const texts: Record<string, string> = { "compose.yaml": "services:\n", ".env": "# Settings\n" };
  const top = new Map<string, string[]>();
  let override = "";
  for (let count = 0; count < 4; count++) {
    const name = `s${count}`;
    const template = RECIPES[(count === 0 ? index : randomInteger(random, RECIPES.length)) % RECIPES.length];
    const recipe = JSON.parse(JSON.stringify(template).replaceAll(/(?<![A-Z])N(?![A-Z])/g, name)) as Recipe;
    const block = (lines: string): string => `  ${name}:\n${lines.replaceAll(/^/gm, "    ")}\n`;
    texts["compose.yaml"] += block(`image: a\n${recipe.service ?? ""}`);
    texts[".env"] += `${recipe.env ?? ""}\n`;
    if (recipe.override) override += block(recipe.override);
    if (recipe.top) top.set(recipe.top[0], [...(top.get(recipe.top[0]) ?? []), recipe.top[1]]);
    Object.assign(texts, recipe.parsed);
    const used = random.next() < 0.5 ? ["used"] : ["used/a b.conf", "used/deep/ü"];
    for (const path of [...used, "decoy"].map((each) => `${name}/${each}`))
      project.files.set(path, { text: `A=${path}\r\n`, mode: pick(random, MODES) ?? 0 });
  }
  for (const [key, items] of top)
    texts["compose.yaml"] +=
      `${key}: ${key === "include" ? `[${items.join(", ")}]` : `{ ${items.join(", ")} }`}\n`;
  if (override !== "" && random.next() < 0.5) texts["compose.yaml"] += `---\nservices:\n${override}`;
  else if (override !== "") texts["compose.override.yaml"] = `services:\n${override}`;
  for (const [path, text] of Object.entries(texts)) {
    project.files.set(path, { text, mode: pick(random, [0o644, 0o600]) ?? 0 });
    project.parsed.push(path);
  }
  return project;
}
