import { type AskApi, bearer, type MeshAccess } from "../mesh-setup.ts";

/**
 * Creates a sample through the API. One that an interrupted start has already created stays as it is.
 *
 * @param route a method and a path below `/api/v2/`
 * @throws Error if the request is refused
 */
export async function create(
  ask: AskApi,
  access: MeshAccess,
  route: `${"POST" | "PUT"} ${string}`,
  body: object,
): Promise<void> {
  const [method = "", path] = route.split(" ");
  const headers = { "content-type": "application/json", ...bearer(access) };
  const answer = await ask(`/api/v2/${path}`, { method, headers, body: JSON.stringify(body) });
  const exists = answer.status === 409 && (answer.body as { code?: string }).code === "ALREADY_EXISTS";
  if (answer.status >= 300 && !exists)
    throw new Error(`${route}: ${answer.status} ${JSON.stringify(answer.body)}`);
}

export async function nodeOf(ask: AskApi): Promise<string> {
  return ((await ask("/api/v2/session")).body as { node: string }).node;
}
