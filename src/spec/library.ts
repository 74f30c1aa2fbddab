/** The address from which a program talks to a client library that runs as a host in the program's own process. */
import { type EndPoint, endPoint } from './endpoint.js';

/** The source of the packets that `Library.send` delivers. No machine has this address. */
export const libraryCaller: EndPoint = endPoint('0.0.0.0:2');
