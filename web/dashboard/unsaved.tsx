/** The notice of `ironkeel dev` about saved code that does not run, with the reset if that may help. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Control } from '../../src/cli/dashboard/model.js';
import type { Notice } from '../../src/cli/dev/model.js';
import type { Act } from './nodes.js';

/** The first button stays in its place, so that a double click on it cannot reach the confirmation. */
const Reset = ({ control, act }: { readonly control: Control; readonly act: NonNullable<Act> }): VNode => {
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <button type="button" title={control.hint} aria-expanded={isAsking} onClick={() => setAsking(true)}>
        {control.label}…
      </button>
      {isAsking && (
        <>
          <b>This deletes the data of all nodes for good.</b>
          <button type="button" onClick={() => act(control)}>
            Delete it, and run the saved code
          </button>
          <button type="button" onClick={() => setAsking(false)}>
            Keep it
          </button>
        </>
      )}
    </>
  );
};

interface UnsavedProps {
  readonly notice: Notice;
  readonly reset: Control | undefined;
  readonly act: Act;
}

export const Unsaved = ({ notice: { lines, advice }, reset, act }: UnsavedProps): VNode => (
  <section class="banner warn unsaved" role="alert">
    <h2>The cluster does not run the saved code</h2>
    <samp>{lines.join('\n')}</samp>
    <div class="row">
      <p>{advice}</p>
      {reset && act && <Reset key={lines.join()} control={reset} act={act} />}
    </div>
  </section>
);
