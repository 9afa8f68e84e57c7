import { List } from "./panel.tsx";

const isWarning = (remark: string): boolean => remark.startsWith("Warning:");

/** A plan's remarks. Warnings come first, and stand out. */
export function Remarks({ remarks }: { readonly remarks: readonly string[] }) {
  return (
    <>
      {remarks.filter(isWarning).map((remark) => (
        <p key={remark} class="warning" role="status">
          {remark}
        </p>
      ))}
      <List look="bullets" items={remarks.filter((remark) => !isWarning(remark))} />
    </>
  );
}
