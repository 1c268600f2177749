FROM debian:13-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3 python3-psycopg2
COPY app.py /app.py
# the owner of the uploads
USER 1000:1000
CMD ["python3", "/app.py"]
