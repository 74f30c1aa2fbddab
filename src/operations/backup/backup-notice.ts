/** Reports a complete backup to the nodes, whose metrics then show its time. */
import { drawNumber } from '../../node/bootstrap/draw.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ReportSocket } from '../admin/reports/report-client.js';
import { copyMessageIn, encodeCopyMessage } from './copy-messages.js';

const retryMs = 200;

/** A node that has stopped since its copy never answers. */
const attemptsMax = 10;

/** Resolves once all `nodes` have confirmed, or after a few attempts. The backup is valid either way. */
export const reportSaved = (socket: ReportSocket, nodes: readonly EndPoint[]): Promise<void> =>
  new Promise((resolve) => {
    const nonce = drawNumber();
    const silent = new Set(nodes);
    let attempts = 0;
    const end = (): void => {
      clearInterval(timer);
      resolve();
    };
    const send = (): void => {
      if (attempts++ === attemptsMax) end();
      else for (const node of silent) socket.sendAside(node, encodeCopyMessage({ tag: 'saved', nonce }));
    };
    const timer = setInterval(send, retryMs);
    socket.onAside((source, bytes) => {
      const message = copyMessageIn(bytes);
      if (message?.tag === 'noted' && message.nonce === nonce && silent.delete(source) && silent.size === 0) end();
    });
    send();
  });
