import {
  type Caller,
  type CustomCommand,
  contextFlag,
  plainText,
  readArguments,
  UsageError,
} from "@pi-controller/cli-kit";
import { listDevices } from "@pi-controller/devices/contract";
import { warningLines } from "@pi-controller/rules/cli";
import { asBlock, getRule, type Rule, specOf, updateRule } from "@pi-controller/rules/contract";
import { MeshError } from "@pi-controller/schema";

const flags = { context: contextFlag } as const;

/** Built in because it needs two features. It imports them only when it runs, to keep other commands fast. */
export const toBlockCommand: CustomCommand = {
  summary: "Turn a rule that keeps something off into a block, which nobody can override",
  description: "Whatever else the rule does stays as it is. From then on, the rule has your rights.",
  usage: "NAME",
  flags,
  example: "dry-run",
  complete: async (values, words) => (words.length === 0 ? values.names("rule") : []),
  run(args, { terminal, withMesh }) {
    const {
      values,
      words: [name],
    } = readArguments(args, flags);
    if (name === undefined) throw new UsageError("Name the rule, as in: pictl rules to-block dry-run");
    return withMesh(values.context, async (mesh) => {
      const rule = await saveAsBlock(mesh, await mesh.names.id("rule", name));
      terminal.print(`${plainText(rule.text ?? rule.name)}\n`);
      for (const line of warningLines(rule)) terminal.note(`${plainText(line)}\n`);
    });
  },
};

/** @throws MeshError FAILED_PRECONDITION if the rule has nothing to turn into a block */
async function saveAsBlock(mesh: Caller, name: string): Promise<Rule> {
  const [rule, { items }] = await Promise.all([mesh.call(getRule, { name }), mesh.call(listDevices, {})]);
  const spec = asBlock(specOf(rule), (wanted) => items.find((device) => device.name === wanted));
  if (spec !== undefined) return mesh.call(updateRule, spec);
  if (rule.block !== undefined) return rule;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The rule ${name} neither keeps an output off nor protects a cover`,
    {
      manual: "guides/protections#blocks",
    },
  );
}
