import { errorOfAnswer } from "@pi-controller/client/core";
import { MeshError, pageLinkSchema, parseJson } from "@pi-controller/schema";
import { Button } from "../components/button.tsx";
import { ownUrl } from "../route/location.ts";
import { pageFetch } from "../start/page-key.ts";
import { SubmissionError, useSubmission } from "./submission.tsx";

interface Properties {
  /** An API path, with its query. */
  readonly path: string;
  readonly text: string;
  /** Screen readers read it after the text. */
  readonly of?: string;
}

/** Has the browser download a file from the API directly, because it may be too large for the page's memory. */
export function DownloadButton({ path, text, of }: Properties) {
  const submission = useSubmission();
  const download = async () => saveUrl("", await linkTo(path));
  return (
    <>
      <Button text={text} of={of} icon="download" onClick={() => void submission.run(download)} />
      <SubmissionError of={submission} what="Could not download the file" />
    </>
  );
}

/**
 * Gets a URL that this browser can open for a minute. A plain link to the API fails, because it lacks the page key.
 *
 * @throws MeshError from the peer; UNAVAILABLE
 */
export async function linkTo(path: string): Promise<string> {
  try {
    const response = await pageFetch(`${ownUrl}/api/v2/session/link`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ path }),
      signal: AbortSignal.timeout(15_000),
    });
    const body = parseJson(await response.text());
    if (!response.ok) throw errorOfAnswer(response.status, body, response.headers.get("retry-after"));
    return ownUrl + pageLinkSchema.parse(body).path;
  } catch (error) {
    if (error instanceof MeshError) throw error;
    throw new MeshError("UNAVAILABLE", "The node did not answer", { cause: error });
  }
}

/** @param fileName "" for the name that the server gives */
export function saveUrl(fileName: string, url: string): void {
  const link = document.createElement("a");
  link.href = url;
  link.download = fileName;
  link.click();
}
