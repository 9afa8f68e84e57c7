import { didYouMean } from "@pi-controller/cli-kit";
import { columns } from "../help/layout.ts";
import { synonyms } from "./find-command.ts";
import { allCommands, leadingNouns, shownCommands, type TreeCommand, wordsBelow } from "./tree.ts";

const MAX_SUGGESTIONS = 5;

/** For a word of pictl, what the web UI and other tools call it. */
const OTHER_WORDS: Readonly<Record<string, readonly string[]>> = {
  alerts: ["notifications", "notify"],
  apply: ["deploy", "import"],
  apps: ["compose", "containers", "docker", "stacks"],
  clusters: ["k8s", "kubernetes"],
  create: ["new"],
  debian: ["apt", "os"],
  delete: ["down", "uninstall"],
  devices: ["lights", "relays", "switches", "thermostats"],
  factor: ["2fa", "mfa", "totp"],
  install: ["apply", "update", "upgrade"],
  jobs: ["cron", "crontab", "ps", "schedules", "services"],
  list: ["status"],
  mqtt: ["home-assistant", "homeassistant"],
  password: ["passwd"],
  pins: ["gpio"],
  rules: ["automations"],
  run: ["exec"],
  set: ["connect", "create", "off", "on", "toggle", "turn"],
  shell: ["ssh", "terminals"],
  shutdown: ["halt", "off", "poweroff"],
  status: ["list", "overview"],
  try: ["enable"],
  undo: ["revert", "rollback"],
  up: ["add", "create", "deploy", "install"],
  update: ["label", "rename"],
  workloads: ["pods"],
  zone: ["timezone"],
};

/** Guesses whose answer shares no word with them, or shares it with too many other commands. */
const ANSWERS: ReadonlyMap<string, string> = new Map([
  ["alert mute", "alerts channels update"],
  ["alert silence", "alerts channels update"],
  ["node copy", "run"],
  ["job add", "run"],
  ["job create", "run"],
  ["job schedule", "run"],
  ["lock", "mesh locks run"],
  ["restore", "backups restore"],
  ["whoami", "account get"],
]);

/** Explains that these words are no command, and names the visible commands that come closest. */
export function unknownCommandText(words: readonly string[]): string {
  const nouns = leadingNouns(words, shownCommands);
  const [group, depth] = [nouns.join(" "), nouns.length];
  const choices = wordsBelow(nouns);
  const wrong = words[depth];
  if (wrong === undefined) return `pictl ${group} needs a verb. Choose one of: ${choices.join(", ")}`;
  const typed = words.slice(0, depth + 2);
  const closest = closestCommands(typed, wrong).map(
    (command) => [`pictl ${command.name}`, command.definition.summary] as const,
  );
  // As in `get nods`, where the verb comes first.
  const isVerbFirst = group === "" && [...synonyms].flat().includes(wrong);
  const suspect = isVerbFirst ? words[1] : wrong;
  if (suspect === undefined)
    return `What do you want to ${wrong}? Name the noun first, as in: pictl devices ${wrong}`;
  const problem =
    group === ""
      ? `There is no command “${isVerbFirst ? typed.join(" ") : wrong}”.`
      : `${group} has no “${wrong}”.`;
  const hint =
    closest.length > 0
      ? ` Did you mean:\n${columns(closest, Math.max(...closest.map(([name]) => name.length)))}`
      : didYouMean(meaningsOf(suspect).find((word) => choices.includes(word)) ?? suspect, choices);
  const more = group === "" ? "To list all commands: pictl help all" : `Choose one of: ${choices.join(", ")}`;
  return `${problem}${hint}\n${more}`;
}

/** The commands that fit `wrong` and as many of the other words as possible. None if too many fit equally well. */
function closestCommands(words: readonly string[], wrong: string): readonly TreeCommand[] {
  const answer = ANSWERS.get(words.slice(0, 2).map(singular).join(" ")) ?? ANSWERS.get(words[0] ?? "");
  if (answer !== undefined) return shownCommands.filter(({ name }) => name === answer);
  const scored = shownCommands
    .filter((command) => fit(wrong, command) > 0)
    .map((command) => ({ command, score: words.reduce((sum, word) => sum + fit(word, command), 0) }));
  const highest = Math.max(...scored.map(({ score }) => score));
  const best = scored.filter(({ score }) => score === highest).map(({ command }) => command);
  return best.length > MAX_SUGGESTIONS
    ? []
    : best.toSorted((one, other) => one.name.length - other.name.length);
}

/** A word counts more in the name of a command, or of its procedure, than in its summary. */
function fit(word: string, command: TreeCommand): number {
  const isIn = (text: string): boolean => {
    // The end of `catch-up` is not the verb `up`.
    const present = text.toLowerCase().replaceAll(/-up\b/g, "").split(/\W+/).map(singular);
    const has = (part: string): boolean =>
      meaningsOf(part).some((meaning) => present.includes(singular(meaning)));
    return has(word) || word.split("-").every(has);
  };
  const procedures = allCommands.flatMap(({ name, procedure }) => (name === command.name && procedure) || []);
  if (isIn([command.name, ...procedures].join(" "))) return 3;
  return word.length > 2 && isIn(command.definition.summary) ? 1 : 0;
}

function meaningsOf(typed: string): readonly string[] {
  const word = typed.toLowerCase();
  const ours = Object.entries(OTHER_WORDS).filter(
    ([, others]) => others.includes(word) || others.includes(`${word}s`),
  );
  return [word, synonyms.get(word) ?? word, ...ours.map(([meaning]) => meaning)];
}

function singular(word: string): string {
  return word.replace(/(?<=..)s$/, "");
}
