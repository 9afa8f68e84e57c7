export { type CollectedFiles, collectFiles, defaultComposeFiles, type FileSource } from "./collect.ts";
export { appFile, inUtf8, modeOf, textOf, withContent } from "./content.ts";
export { isWithin, looksLikeFile } from "./paths.ts";
export { type Project, type ProjectOptions, readProject } from "./project.ts";
export { composeFilesAmong, findReferences, isParsedByCompose, type Reference } from "./references.ts";
export { type SecretFile, secretFilesOf } from "./secret-files.ts";
export { type EnvEntry, readEnvFile, variablesOf } from "./variables.ts";
