// Compares what Compose mounts from the app's folder with the prediction by which the files were chosen.
import type { AppFile } from "../contract/index.ts";
import { isWithin, modeOf, type Reference } from "../files/index.ts";
import { looksLikeFile } from "../files/paths.ts";
import { type ComposeApp, type Finding, listed, type NodeFacts, refusal, remark } from "./facts.ts";
import { mountsOf } from "./mounts.ts";

export function* checkSentFiles(
  app: ComposeApp,
  node: NodeFacts,
  files: readonly AppFile[],
  references: readonly Reference[],
): Generator<Finding> {
  const explaining = (path: string): Reference[] =>
    references.filter(
      (each) =>
        each.place === "app" && (each.unset.length === 0 ? isWithin(path, each.path) : each.path === path),
    );
  for (const service of app.config.services) {
    for (const { device, isReadOnly, kind, mustExist, path = "", source } of mountsOf(app, service)) {
      if (kind !== "folder") continue;
      const subject = `${service.name} mounts ${source}`;
      const isNew = !node.paths.includes(path);
      // An app that already has data there must still be able to change.
      const object = (message: string): Finding => (isNew ? refusal("file", message) : remark(message));
      const sent = files.filter((file) => isWithin(file.path, source.slice(2)));
      const predicted = explaining(source.slice(2));
      if (device?.startsWith("/") === false)
        yield object(`Docker cannot find the device ${device}. Write it as \${PWD}${source.slice(1)}`);
      else if (/\\|^\.\/[a-z]:\//i.test(source))
        yield object(
          `${subject}, which is a Windows path. Write it relative to the Compose file, as in ./config/app`,
        );
      else if (predicted.length === 0 && sent.every((file) => explaining(file.path).length > 0))
        yield object(
          `${subject}, whose files are not sent, because only Compose can work out that path. Write it out as ${source}`,
        );
      // The page sends only chosen files, and the variables of the user's folder may differ from the app's.
      else if (
        isNew &&
        sent.length === 0 &&
        !(mustExist || looksLikeFile(path)) &&
        (isReadOnly || predicted.some(({ written }) => written.includes("$")))
      )
        yield remark(`${source} starts as an empty folder, because no files were sent for it.`);
      const hidden = sent.filter((file) => (modeOf(file) & 0o004) === 0).map((file) => file.path);
      if (hidden.length > 0)
        yield remark(
          `Only root and the container's main user can read ${listed(hidden)}, as the permissions say.`,
        );
    }
  }
}
