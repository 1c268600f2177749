FROM debian:12-slim
# the package takes over this account, which is the owner of the volume
RUN useradd --uid 1000 --user-group postgres
RUN apt-get update && apt-get install -y --no-install-recommends postgresql-15
ENV PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/data
COPY start.sh /start.sh
USER postgres
CMD ["sh", "/start.sh"]
