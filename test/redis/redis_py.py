"""What programs do with redis-py: pipelines and locks through one gateway, and a connection that finds the next one."""
import sys
import time

import redis
from redis.sentinel import Sentinel


def at_one_gateway(port: int, rounds: int) -> None:
    """Counts under a lock, as one may only with a lock that holds."""
    client = redis.Redis(port=port)
    for _ in range(rounds):
        with client.lock('py:lock', timeout=60):
            client.set('py:count', int(client.get('py:count') or 0) + 1)
        pipeline = client.pipeline()
        pipeline.incr('py:a')
        pipeline.incrby('py:b', 2)
        a, b = pipeline.execute()
        assert b == 2 * a, (a, b)
    lock = client.lock('py:extended', timeout=60)
    assert lock.acquire() and lock.extend(30) and client.pttl('py:extended') > 60_000 and lock.reacquire()
    lock.release()
    assert not client.exists('py:extended')


def at_any_gateway(ports: list[int], rounds: int) -> None:
    """Counts on after the gateway is gone; what was under way then may count or not."""
    client = Sentinel([('127.0.0.1', port) for port in ports], socket_timeout=5).master_for('test', socket_timeout=30)
    told = 0
    while told < rounds:
        try:
            client.incr('py:moved')
            told += 1
        except redis.RedisError:
            time.sleep(0.05)
    assert int(client.get('py:moved')) >= rounds


if __name__ == '__main__':
    places = [int(port) for port in sys.argv[2].split(',')]
    if sys.argv[1] == 'one':
        at_one_gateway(places[0], int(sys.argv[3]))
    else:
        at_any_gateway(places, int(sys.argv[3]))
    print('done')
