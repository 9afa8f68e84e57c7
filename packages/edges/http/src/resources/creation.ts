// Makes the creation of every resource answer alike.
import { type ProcedureDefinition, pathFields } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { entityTag } from "../http/entity-tag.ts";
import { peek, type RevisionComponents } from "../routes/revisions.ts";
import { overlay, type RawRequest, type Route } from "../routes/route.ts";
import { isSwitchedOn } from "./dry-runs.ts";
import type { Fields } from "./merge-patch.ts";

/** Adds `Location` and `ETag` to the answers of a POST. @param read the procedure that shows what it creates */
export function locating(route: Route, read: ProcedureDefinition, components: RevisionComponents): Route {
  const path = read.http?.path ?? "";
  const [field = ""] = pathFields(path);
  let answers: Route["answers"] | undefined;

  /** Undefined if it cannot be read yet, which must not fail a creation that has succeeded. */
  async function tagOf({ caller }: RawRequest, key: string, value: unknown): Promise<string | undefined> {
    try {
      const { revision } = await peek(components, read, { caller, params: { [field]: key } });
      return revision && entityTag({ value, revision });
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      return undefined;
    }
  }

  return overlay(route, {
    get answers() {
      return (answers ??= Object.fromEntries(
        Object.entries(route.answers).map(([status, spec]) => [
          status,
          spec.body === null ? spec : { ...spec, headers: ["ETag", "Location"] as const },
        ]),
      ));
    },
    async answer(request) {
      let sent: Fields = {};
      const readBody = async () => (sent = (await request.readBody()) as Fields);
      const answer = await route.answer({ ...request, readBody });
      if (isSwitchedOn(request, "dryRun") || sent["dryRun"] === true) return answer;
      // A cluster's creation answers with its plan.
      const key = String((answer.body as Fields)[field] ?? sent[field]);
      const etag = answer.headers?.["etag"] ?? (await tagOf(request, key, answer.body));
      const location = path.replace(`{${field}}`, encodeURIComponent(key));
      return { ...answer, headers: { ...answer.headers, location, ...(etag && { etag }) } };
    },
  });
}
