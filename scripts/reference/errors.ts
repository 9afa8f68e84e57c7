// The page of the reasons that an error can have.
import { errorReasons } from "../../packages/core/schema/src/error-reasons.ts";
import { code, page, table } from "./markdown.ts";

const INTRODUCTION = `Every [error](api.md#errors) has a \`reason\`: one of these, or else its \`code\`. For a reason that you do not know, go by the \`code\`.`;

export function errorsPage(): string {
  const rows = Object.entries(errorReasons).map(([reason, meaning]) => [code(reason), meaning]);
  return page("Error reasons", INTRODUCTION, table(["reason", "meaning"], rows));
}
