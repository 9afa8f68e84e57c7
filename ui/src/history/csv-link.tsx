import { Icon } from "../components/icon.tsx";
import { ownUrl } from "../route/location.ts";

interface Properties {
  readonly download: { readonly http: { readonly path: string } };
  /** The fields of the path and the query. */
  readonly input: Readonly<Record<string, string>>;
  /** The name of the download. Screen readers read it after the text. */
  readonly of: string;
}

export function CsvLink({ download, input, of }: Properties) {
  const query = new URLSearchParams(input);
  const path = download.http.path.replace(/\{(\w+)\}/g, (_, field: string) => {
    query.delete(field);
    return encodeURIComponent(input[field] ?? "");
  });
  return (
    <a class="button" href={`${ownUrl}${path}?${query}`} download aria-label={`Download CSV of ${of}`}>
      <Icon name="download" />
      Download CSV
    </a>
  );
}
