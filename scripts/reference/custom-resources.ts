// The Kubernetes definitions in `crds/`.
import { stringify } from "yaml";
import { classRuntimeDefinition } from "../../packages/features/deployments/src/runtime/definition.ts";
import { definitionFiles } from "../../packages/features/kubernetes/src/definitions/index.ts";

/** @returns the text of each file, by its path in the repository */
export function customResourceFiles(): Record<string, string> {
  // The Helm chart installs the files directly in `crds`. Deployments need a cluster that the mesh created, so their definition is kept separate.
  const files = { ...definitionFiles, "apps/classruntimes.yaml": [classRuntimeDefinition] };
  return Object.fromEntries(
    Object.entries(files).map(([name, objects]) => {
      const documents = objects.map((object) =>
        stringify(object, { lineWidth: 110, aliasDuplicateObjects: false }),
      );
      return [`crds/${name}`, `# Made by npm run reference\n${documents.join("---\n")}`];
    }),
  );
}
