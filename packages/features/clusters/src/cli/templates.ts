import { ageText, command, type FeatureCli, plainText } from "@pi-controller/cli-kit";
import { formatDiskBytes } from "@pi-controller/schema";
import { deleteTemplate, getTemplate, listTemplates, type TemplateView } from "../contract/index.ts";
import { applyFlags } from "./template-flags.ts";

export const customTemplateCommands: NonNullable<FeatureCli["customCommands"]> = {
  "clusters templates apply": {
    summary: "Create or change a cluster template",
    description:
      "Also sends the files that the template's manifests refer to. Clusters do not change until you run\n" +
      "pictl clusters set-template.",
    usage: "FILE",
    flags: applyFlags,
    example: "calico-template.yaml --dry-run",
    run: async (args, environment) =>
      (await import("./apply-template.ts")).applyTemplateFile(args, environment),
  },
};

export const templateCommands = [
  command(listTemplates, {
    rows: ({ items }) => items,
    columns: [
      { title: "Name", of: ({ name }) => name },
      {
        title: "Clusters",
        of: ({ clusters }) =>
          clusters.map(({ id, isCurrent }) => (isCurrent ? id : `${id} (outdated)`)).join(", "),
      },
      { title: "Age", of: ({ updatedAt }) => (updatedAt === null ? "built in" : ageText(updatedAt)) },
      { title: "Changed by", isWide: true, of: ({ updatedBy }) => updatedBy },
      { title: "Description", of: ({ description }) => description },
    ],
  }),
  command(getTemplate, { example: "small-pi > mine.yaml", text: async (view) => fileText(view) }),
  command(deleteTemplate, { example: "calico" }),
];

/** The output is a template file, so the details of the manifests are comments. */
function fileText({ manifests, source }: TemplateView): string {
  const comments = manifests.map(
    ({ bytes, name, objects }) =>
      `# ${plainText(name)}: ${objects} ${objects === 1 ? "object" : "objects"}, ${formatDiskBytes(bytes)}\n`,
  );
  return source + comments.join("");
}
