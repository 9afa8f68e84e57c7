import "./workloads.css";
import { useLayoutEffect, useRef } from "preact/hooks";

/** Within this distance from the end, the view keeps up with new lines. */
const STICKY_PX = 40;

/** A program's output. It follows new lines unless the user has scrolled up. */
export function LogText({ text }: { readonly text: string }) {
  const view = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) view.current?.scrollTo({ top: view.current.scrollHeight });
  }, [text]);
  return (
    <div
      class="program-output"
      role="log"
      aria-label="Log"
      // A screen reader could not keep up with a program.
      aria-live="off"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions have to take the focus
      tabIndex={0}
      ref={view}
      onScroll={({ currentTarget: { clientHeight, scrollHeight, scrollTop } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < STICKY_PX;
      }}
    >
      {text}
    </div>
  );
}
