import { join } from "node:path";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import { implement } from "@pi-controller/procedures";
import { implementUpload } from "@pi-controller/procedures/upload";
import { uploadJobFile } from "./contract/attachments.ts";
import { InputFiles } from "./files/input-files.ts";
import { type OutputFilesComponents, outputFileProcedures } from "./files/output-files.ts";
import { JobSecrets, type JobSecretsContext, type JobSecretsPorts } from "./secrets/job-secrets.ts";
import { admitLock, depositSecrets } from "./secrets/messages.ts";

export type AttachmentPorts = JobSecretsPorts & Pick<OutputFilesComponents, "outputFiles">;

export interface JobAttachments
  extends Required<Pick<Feature, "downloads" | "procedures" | "services" | "uploads">> {
  readonly secrets: JobSecrets;
  readonly inputs: Pick<InputFiles, "add" | "fetch">;
}

/**
 * Assembles the handling of jobs' secrets and files.
 *
 * @param directory where it creates its own directory, on first use
 */
export function jobAttachments(
  context: JobSecretsContext & Pick<FeatureContext, "files">,
  ports: AttachmentPorts,
  directory: string,
): JobAttachments {
  const components = { ...context, ...ports };
  const secrets = new JobSecrets(components);
  const inputs = new InputFiles(components, join(directory, "inputs"));
  const outputs = outputFileProcedures(components);
  return {
    secrets,
    inputs,
    procedures: [
      implement(depositSecrets, ({ terms, text }) => secrets.deposit(text, terms)),
      implement(admitLock, ({ digest, lock }) => secrets.addLock(digest, lock)),
      ...outputs.procedures,
    ],
    uploads: [
      implementUpload(uploadJobFile, ({ fileName, sha256 }, file) => inputs.add(fileName, file, sha256)),
    ],
    downloads: outputs.downloads,
    services: [secrets, inputs],
  };
}
